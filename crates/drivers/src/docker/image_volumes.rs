//! Decides where the files in an image's `VOLUME`s go.
//!
//! The engine puts a volume of the container over each such path that is not itself the target of a mount. That would
//! hide the job's own mount further up, and the files would go with the container. So each path gets a mount here.

mod fill;
pub(super) mod hidden;
pub(super) mod unkept;

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::path::{Path, PathBuf};

use bollard::models::{HostConfig, ImageInspect, Mount, MountType, MountVolumeOptions};
use model::AllocId;
use sorting::Inserted;
use workdir::{Dir, PinOptions, Pins};

use super::create_request::{ContainerError, refused};
use super::labels::{ALLOC_ID, NODE_ID, ROLE};
use super::mounts::{self, in_container};
use super::{Docker, image_pull};
use crate::TaskConfig;

/// The paths that an image or a container declares, parents first.
pub(super) type Declared = BTreeSet<PathBuf>;

/// A declared path whose files go to a directory of the machine.
#[derive(Debug)]
pub(super) struct KeptPath {
    path: PathBuf,
    is_empty: bool,
    /// The job's mount is further up, so the task expects the image's files here.
    is_inner: bool,
}

/// A mount that the job has asked for, and that lasts longer than the container.
pub(super) struct JobMount {
    /// A directory of the machine, or the name of a volume of the engine.
    source: PathBuf,
    target: PathBuf,
    is_read_only: bool,
}

impl JobMount {
    /// Tasks write there, so no link leads out of the result.
    #[expect(
        clippy::disallowed_methods,
        reason = "the source is pinned, or is a path that the job may mount anyway"
    )]
    fn open(&self) -> io::Result<Dir> {
        if !self.source.is_absolute() {
            return Err(io::Error::other("it is in a named volume of the engine"));
        }
        Ok(Dir::open_trusted(&self.source)?.into_root())
    }
}

pub(super) fn of_image(image: &ImageInspect) -> Declared {
    declared(image.config.iter().flat_map(|config| config.volumes.iter().flatten()))
}

fn declared<'a>(paths: impl Iterator<Item = &'a String>) -> Declared {
    paths.map(|path| in_container(path)).inserted()
}

/// Each target, with its mount if that lasts. A tmpfs does not, nor does an overlay of Podman.
pub(super) fn targets(host: &HostConfig) -> Vec<(PathBuf, Option<JobMount>)> {
    let entry = |source: Option<&str>, target: &str, is_read_only| {
        let target = in_container(target);
        (target.clone(), source.map(|source| JobMount { source: source.into(), target, is_read_only }))
    };
    let binds = host.binds.iter().flatten().filter_map(|bind| {
        let (source, rest) = bind.split_once(':')?;
        let (target, options) = rest.split_once(':').unwrap_or((rest, ""));
        let has = |wanted| options.split(',').any(|option| option == wanted);
        Some(entry((!has("O")).then_some(source), target, has("ro")))
    });
    let blocks = host.mounts.iter().flatten().filter_map(|mount| {
        let source = mount.source.as_deref().filter(|source| !source.is_empty());
        Some(entry(source, mount.target.as_deref()?, mount.read_only == Some(true)))
    });
    let in_memory = host.tmpfs.iter().flatten().map(|(target, _)| entry(None, target, false));
    binds.chain(blocks).chain(in_memory).collect()
}

/// What the job mounts at a declared path.
enum Cover {
    /// Something at this very path, so the engine adds no volume.
    Exact(Option<JobMount>),
    Above(JobMount),
    Nothing,
}

fn cover_of(host: &HostConfig, path: &Path) -> Cover {
    let around = targets(host).into_iter().filter(|(target, _)| path.starts_with(target));
    match around.max_by_key(|(target, _)| target.components().count()) {
        Some((target, mount)) if target == path => Cover::Exact(mount),
        Some((_, Some(mount))) => Cover::Above(mount),
        _ => Cover::Nothing,
    }
}

/// Adds a mount for each declared path that has none. The sources of the job's mounts must be pinned already.
pub(super) fn add_mounts(
    host: &mut HostConfig,
    task: &TaskConfig,
    declared: &Declared,
    pins: &mut Pins<'_>,
) -> Result<Vec<KeptPath>, ContainerError> {
    let (mut added, mut kept) = (Vec::new(), Vec::new());
    for path in declared {
        match cover_of(host, path) {
            Cover::Exact(Some(mount)) if !mount.is_read_only => {
                let is_empty = mount.open().is_ok_and(|dir| is_empty(&dir));
                kept.push(KeptPath { path: path.clone(), is_empty, is_inner: false });
            }
            Cover::Exact(_) => {}
            Cover::Above(mount) if mount.is_read_only => {
                // Without files to show, it is a place where the image expects to write.
                let found = subdirectory(&mount, path, pins).ok().filter(|(_, is_empty)| !is_empty);
                added.push(found.map_or_else(|| of_allocation(task, path), |(inner, _)| inner));
            }
            Cover::Above(mount) => {
                let (inner, is_empty) = subdirectory(&mount, path, pins).or_else(|error| {
                    let (path, target) = (path.display(), mount.target.display());
                    refused(format!(
                        "the image's VOLUME {path} would hide that directory of the mount at {target}, and the agent \
                         cannot open the directory: {error}. Mount something at {path} itself"
                    ))
                })?;
                added.push(inner);
                kept.push(KeptPath { path: path.clone(), is_empty, is_inner: true });
            }
            Cover::Nothing => added.push(of_allocation(task, path)),
        }
    }
    if !added.is_empty() {
        host.mounts.get_or_insert_default().extend(added);
    }
    Ok(kept)
}

/// Mounts the directory of `mount` that the task sees at `path` once more, and says whether it is empty.
fn subdirectory(mount: &JobMount, path: &Path, pins: &mut Pins<'_>) -> io::Result<(Mount, bool)> {
    let root = mount.open()?;
    let inner = path.strip_prefix(&mount.target).map_err(io::Error::other)?;
    let dir = if mount.is_read_only { root.dir(inner)? } else { root.make_dirs(inner)? };
    let found = root.find(inner)?;
    if !found.metadata().is_dir() {
        return Err(io::ErrorKind::NotADirectory.into());
    }
    let pinned = pins.add_found(&found, &mount.source.join(found.place()), PinOptions::default())?;
    let inner_mount = Mount {
        typ: Some(MountType::BIND),
        source: Some(pinned.display().to_string()),
        target: Some(path.display().to_string()),
        read_only: Some(mount.is_read_only),
        ..Mount::default()
    };
    Ok((inner_mount, is_empty(&dir)))
}

/// An agent that is not root may be denied the list, once a task has made the directory its own.
fn is_empty(dir: &Dir) -> bool {
    dir.names().is_ok_and(|mut names| names.next().is_none())
}

/// A volume of the engine that lasts through the task's restarts. Its labels let it go with the allocation.
fn of_allocation(task: &TaskConfig, path: &Path) -> Mount {
    let (alloc, path) = (task.owner.alloc_id.to_string(), path.display().to_string());
    let name = volume_name(task.owner.alloc_id, &task.task, &path);
    let labels = [(NODE_ID, task.owner.node_id.to_string()), (ALLOC_ID, alloc), (ROLE, "volume".into())];
    Mount {
        typ: Some(MountType::VOLUME),
        source: Some(name),
        target: Some(path),
        volume_options: Some(MountVolumeOptions {
            labels: Some(HashMap::from(labels.map(|(label, value)| (label.to_owned(), value)))),
            ..MountVolumeOptions::default()
        }),
        ..Mount::default()
    }
}

fn volume_name(alloc: AllocId, task: &str, path: &str) -> String {
    volume_prefix(alloc) + &short_digest(&[task, path])
}

fn volume_prefix(alloc: AllocId) -> String {
    format!("drover-{alloc}-")
}

/// A part of a name that is the same in every release.
fn short_digest(words: &[&str]) -> String {
    hex::encode(&model::codec::digest(words.join("\0").as_bytes())[..8])
}

impl Docker {
    /// An event for each declared path that a task which keeps data has left without a volume. A fault in the options or
    /// the image shows at the start.
    pub(super) async fn volume_warnings(&self, task: &TaskConfig) -> Option<Vec<String>> {
        task.mounts.iter().find(|mount| !mount.read_only)?;
        let options = self.options_to_run(task).await.ok()?;
        let image = image_pull::inspect(&self.engine, &options.image).await.ok()??;
        let host = HostConfig {
            binds: mounts::binds(task, &options, &self.settings).ok(),
            mounts: mounts::mounts(task, &options, &self.settings).ok(),
            ..HostConfig::default()
        };
        let bare =
            of_image(&image).into_iter().filter(|path| matches!(cover_of(&host, path), Cover::Nothing));
        let warning = |path: PathBuf| {
            format!(
                "The image declares the VOLUME {}, and the job mounts nothing there. Its files last only until the next \
                 update. To keep them, add a volume_mount",
                path.display()
            )
        };
        Some(bare.map(warning).collect())
    }
}

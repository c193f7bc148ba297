//! Puts the machine's files and directories of `chroot_env` into a task's root, without the agent's own.
//!
//! Nothing is copied. Directories are overlays whose changes go to the task directory, so the machine's stay unchanged.

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use nix::mount::MsFlags;
use nix::sys::stat::{Mode, SFlag, mknod};

use super::mounts::{Staged, Staging, cover};
use super::new_root::{NewRoot, cannot_make, path_of};
use super::own_files::OwnFiles;
use crate::wire::OwnRoot;

/// Top-level directories that are never taken from the host.
const TASKS: &[&str] = &["alloc", "dev", "local", "private", "proc", "secrets", "sys", "tmp"];

pub(super) struct HostParts<'a> {
    pub(super) root: &'a OwnRoot,
    /// The task's directory beneath all mounts, where changes land.
    pub(super) below: NewRoot,
    pub(super) place: &'a NewRoot,
    pub(super) staging: &'a Staging,
    /// The machine's mount points.
    pub(super) mounted: &'a [PathBuf],
    /// Overlays so far; each needs a scratch directory.
    pub(super) overlays: usize,
    /// The sources and targets of single files. They come last, because a directory would cover them.
    pub(super) files: Vec<(PathBuf, PathBuf)>,
}

impl HostParts<'_> {
    pub(super) fn fill(mut self, own_files: &OwnFiles) -> Result<(), String> {
        let hidden: Vec<PathBuf> =
            self.root.hidden.iter().filter_map(|path| path.canonicalize().ok()).collect();
        for (source, target) in &self.root.fill {
            if target != Path::new("/") {
                self.part(source, target, &hidden)?;
                continue;
            }
            for entry in fs::read_dir(source).into_iter().flatten().flatten() {
                let (name, path) = (entry.file_name(), entry.path());
                let target = Path::new("/").join(&name);
                match fs::read_link(&path) {
                    _ if name.to_str().is_some_and(|name| TASKS.contains(&name))
                        || hidden.contains(&path) => {}
                    Ok(leads_to) => {
                        self.place.link(&target, &leads_to).map_err(|error| cannot_make(&target, &error))?
                    }
                    Err(_) => self.part(&path, &target, &hidden)?,
                }
            }
        }
        self.mount_files(own_files)
    }

    /// A file that the task has itself, such as a rendered template, overrides the host's.
    fn mount_files(&self, own_files: &OwnFiles) -> Result<(), String> {
        let targets: Vec<&Path> = self.files.iter().map(|(_, target)| target.as_path()).collect();
        let own = own_files
            .among(&self.below, &targets)
            .map_err(|error| format!("cannot keep the list of the task's own files: {error}"))?;
        for (source, target) in &self.files {
            if !own.contains(&target.as_path()) && !self.has_come_with_directory(source, target) {
                self.place.attach(self.read_only(source, &[])?, target)?;
            }
        }
        Ok(())
    }

    /// Such a file needs no mount, which would keep the task from changing its copy.
    fn has_come_with_directory(&self, source: &Path, target: &Path) -> bool {
        let brings_it = |(from, to): (&PathBuf, &PathBuf)| {
            let on_host = target.strip_prefix(to).ok().and_then(|rest| from.join(rest).canonicalize().ok());
            to != target && on_host.as_deref() == Some(source)
        };
        self.root.fill.iter().any(brings_it) && self.place.has_content(target)
    }

    /// Mounts a directory, or notes a file. Missing paths are skipped, because the default list covers many distributions.
    fn part(&mut self, source: &Path, target: &Path, hidden: &[PathBuf]) -> Result<(), String> {
        let Ok(source) = source.canonicalize() else { return Ok(()) };
        if source.is_file() {
            self.files.push((source, target.to_owned()));
            return Ok(());
        }
        let hidden = below(&source, hidden);
        // Not every file system can be an overlay's upper layer.
        let staged = self.overlay(&source, target, &hidden).or_else(|_| self.read_only(&source, &hidden))?;
        for inner in below(&source, self.mounted) {
            if hidden.iter().any(|path| inner.starts_with(path)) {
                continue;
            }
            let Ok(at) = NewRoot::open(staged.path()).and_then(|part| part.find(&inner)) else { continue };
            // If a submount fails, the task sees the directory beneath it.
            if let Ok(mount) = self.read_only(&source.join(&inner), &below(&inner, &hidden)) {
                let _ = mount.attach(&at);
            }
        }
        self.place.attach(staged, target)
    }

    fn read_only(&self, source: &Path, hidden: &[PathBuf]) -> Result<Staged, String> {
        let staged = self.staging.bind(source, MsFlags::MS_RDONLY)?.apart()?;
        hidden.iter().try_for_each(|path| cover(&staged.path().join(path)))?;
        Ok(staged)
    }

    fn overlay(&mut self, source: &Path, target: &Path, hidden: &[PathBuf]) -> Result<Staged, String> {
        let cannot = |error: io::Error| cannot_make(target, &error);
        let work_dir = self.root.scratch.join(self.overlays.to_string());
        self.overlays += 1;
        fs::create_dir_all(&work_dir).map_err(cannot)?;
        let mut layers = vec![source.to_owned()];
        if !hidden.is_empty() {
            layers.insert(0, self.staging.make(true)?);
            hidden.iter().try_for_each(|path| white_out(&layers[0], source, path)).map_err(cannot)?;
        }
        // Handles keep commas and colons of the paths out of the options.
        let open = |dir: &PathBuf| NewRoot::open(dir).and_then(|place| place.find(Path::new("/")));
        let layers = layers.iter().map(open).collect::<io::Result<Vec<_>>>().map_err(cannot)?;
        let (work, upper) = (open(&work_dir).map_err(cannot)?, self.below.dir(target).map_err(cannot)?);
        // As in Nomad, use the permissions of the host's directory.
        make_like(&path_of(&upper), if target.exists() { target } else { source }).map_err(cannot)?;
        let text = |handle| path_of(handle).display().to_string();
        let lower = layers.iter().map(text).collect::<Vec<_>>().join(":");
        // `volatile` skips the sync on unmount.
        let options = format!("lowerdir={lower},upperdir={},workdir={},volatile", text(&upper), text(&work));
        self.staging.fresh("overlay", MsFlags::MS_NODEV, &options)
    }
}

/// Those of the paths that lie below a directory, relative to it.
fn below(dir: &Path, paths: &[PathBuf]) -> Vec<PathBuf> {
    paths
        .iter()
        .filter(|path| *path != dir)
        .filter_map(|path| Some(path.strip_prefix(dir).ok()?.to_owned()))
        .collect()
}

/// Marks a path of `source` as removed in a layer above it. A task's capabilities would let it read a file of any mode.
fn white_out(layer: &Path, source: &Path, path: &Path) -> io::Result<()> {
    let mut at = PathBuf::new();
    for name in path.parent().unwrap_or(path) {
        at.push(name);
        match layer.join(&at).symlink_metadata() {
            Ok(found) if found.is_dir() => {}
            // A directory around it is removed already.
            Ok(_) => return Ok(()),
            Err(_) => fs::create_dir(layer.join(&at))
                .and_then(|()| make_like(&layer.join(&at), &source.join(&at)))?,
        }
    }
    let mark = layer.join(path);
    // Marks of paths in it, or an equal one, may have come first.
    let _ = fs::remove_dir_all(&mark).or_else(|_| fs::remove_file(&mark));
    Ok(mknod(&mark, SFlag::S_IFCHR, Mode::empty(), 0)?)
}

fn make_like(dir: &Path, model: &Path) -> io::Result<()> {
    let model = fs::metadata(model)?;
    fs::set_permissions(dir, fs::Permissions::from_mode(model.mode()))?;
    std::os::unix::fs::chown(dir, Some(model.uid()), Some(model.gid()))
}

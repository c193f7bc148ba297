//! Puts the machine's files and directories of `chroot_env` into a task's root, without the agent's own.
//!
//! Directories are overlays whose changes go to the task directory, so the machine's stay unchanged. Beneath each lies a
//! view (`reader.rs`), which refuses what the task's user may not read.

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use nix::mount::MsFlags;
use nix::sys::stat::{Mode, SFlag, mknod};
use nix::sys::statfs::{OVERLAYFS_SUPER_MAGIC, statfs};
use workdir::flatten;

use super::mounts::{Lower, PLAIN, Staged, Staging, cover, handle};
use super::new_root::{NewRoot, cannot_make, path_of};
use super::own_files::OwnFiles;
use super::reader::Reader;
use super::small_copy;
use crate::wire::OwnRoot;

/// Top-level directories that are never taken from the host.
const TASKS: &[&str] = &["alloc", "dev", "local", "private", "proc", "secrets", "sys", "tmp"];

pub(super) struct HostParts<'a> {
    pub(super) root: &'a OwnRoot,
    /// `None` if the task may read everything.
    pub(super) reader: Option<&'a Reader>,
    /// The task's directory beneath all mounts, where changes land.
    pub(super) below: NewRoot,
    pub(super) place: &'a NewRoot,
    pub(super) staging: &'a Staging,
    /// The machine's mount points.
    pub(super) mounted: &'a [PathBuf],
    /// The number of scratch directories so far.
    pub(super) scratches: usize,
    /// The sources and targets of single files. They come last, because a directory would cover them.
    pub(super) files: Vec<(PathBuf, PathBuf)>,
}

impl HostParts<'_> {
    pub(super) fn fill(mut self, own_files: &OwnFiles) -> Result<(), String> {
        let hidden: Vec<PathBuf> = self.root.hidden.iter().filter_map(|path| without_links(path)).collect();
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
                    Err(_) if path.is_file() && !self.opens(&path) => {}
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

    /// Such a file needs no mount, which would keep the task from changing its copy. The directory does not bring
    /// a file that is closed to the task's user, and the operator grants that file by naming it.
    fn has_come_with_directory(&self, source: &Path, target: &Path) -> bool {
        let brings_it = |(from, to): (&PathBuf, &PathBuf)| {
            let on_host = target.strip_prefix(to).ok().and_then(|rest| from.join(rest).canonicalize().ok());
            to != target && on_host.as_deref() == Some(source)
        };
        self.root.fill.iter().any(brings_it) && self.place.has_content(target) && self.opens(source)
    }

    /// Mounts a directory, or notes a file. Missing paths are skipped, because the default list covers many distributions.
    fn part(&mut self, source: &Path, target: &Path, hidden: &[PathBuf]) -> Result<(), String> {
        let Ok(source) = source.canonicalize() else { return Ok(()) };
        if source.is_file() {
            self.files.push((source, target.to_owned()));
            return Ok(());
        }
        let mut hidden = below(&source, hidden);
        let staged = match self.reader {
            Some(reader) => {
                hidden.extend(below(&source, &self.closed_in_the_way(&source, target)));
                let view = self.view(reader, &source, &hidden)?;
                self.on_view(reader, view, &source, target, &hidden)
            }
            // Not every file system can be an overlay's upper layer.
            None => self
                .layers(&source, &hidden)
                .and_then(|layers| self.writable(&layers, &source, target))
                .or_else(|_| self.read_only(&source, &hidden))?,
        };
        for inner in below(&source, self.mounted) {
            if hidden.iter().any(|path| inner.starts_with(path)) {
                continue;
            }
            let Ok(at) = NewRoot::open(staged.path()).and_then(|part| part.find(&inner)) else { continue };
            let mount = self.submount(&source.join(&inner), &below(&inner, &hidden))?;
            // The list of mount points also has those that a later mount has covered.
            let _ = mount.attach(&at);
        }
        self.place.attach(staged, target)
    }

    /// What the task cannot get is covered, because the machine does not show what lies beneath a mount either.
    fn submount(&self, source: &Path, hidden: &[PathBuf]) -> Result<Staged, String> {
        let shown = match self.reader {
            Some(reader) if source.is_dir() => self.view(reader, source, hidden).ok(),
            _ if self.opens(source) => self.read_only(source, hidden).ok(),
            _ => None,
        };
        match shown {
            Some(mount) => Ok(mount),
            None if source.is_dir() => {
                self.staging.fresh("tmpfs", PLAIN | MsFlags::MS_RDONLY, "mode=755,size=4k")
            }
            None => self.staging.bind(Path::new("/dev/null"), MsFlags::MS_RDONLY),
        }
    }

    fn opens(&self, path: &Path) -> bool {
        self.reader.is_none_or(|reader| reader.opens(path))
    }

    /// The closed directories below `source` in which the task has files or mounts of its own, such as a key in
    /// `/etc/ssl/private`. No name can be looked up in those, so the task's own directories must replace them.
    fn closed_in_the_way(&self, source: &Path, target: &Path) -> Vec<PathBuf> {
        let (mut closed, points) = (Vec::new(), self.mount_points());
        let entries = fs::read_dir(source).into_iter().flatten().flatten();
        for entry in entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())) {
            let (source, target) = (entry.path(), target.join(entry.file_name()));
            if points.iter().any(|(_, point)| point.starts_with(&target)) || self.below.find(&target).is_ok()
            {
                match self.opens(&source) {
                    true => closed.extend(self.closed_in_the_way(&source, &target)),
                    false => closed.push(source),
                }
            }
        }
        closed
    }

    /// The sources and targets of all that is mounted into the root.
    fn mount_points(&self) -> Vec<(&Path, PathBuf)> {
        let OwnRoot { fill, mounts, devices, .. } = self.root;
        let named = fill.iter().map(|(source, target)| (source, target.as_path()));
        let volumes = mounts.iter().map(|mount| (&mount.source, Path::new(&mount.target)));
        let all =
            named.chain(volumes).chain(devices.iter().map(|node| (&node.source, node.target.as_path())));
        all.map(|(source, target)| (source.as_path(), flatten(&Path::new("/").join(target)))).collect()
    }

    fn view(&self, reader: &Reader, source: &Path, hidden: &[PathBuf]) -> Result<Staged, String> {
        reader.view(self.staging, &self.layers(source, hidden)?).map_err(|error| {
            format!(
                "cannot limit {} to what the task's user may read: {error}; use a kernel and a file system that support \
                 overlays, or grant the task dac_read_search with allow_caps and cap_add",
                source.display()
            )
        })
    }

    /// Adds the task's own files to a view. The kernel stacks two overlays at most, so a source that is an overlay
    /// itself, as in a container, is copied if it is small. Otherwise the task cannot change the directory.
    fn on_view(
        &mut self,
        reader: &Reader,
        view: Staged,
        source: &Path,
        target: &Path,
        hidden: &[PathBuf],
    ) -> Staged {
        let writable = self.writable(&[view.path().to_owned()], source, target).ok();
        writable
            .or_else(|| self.writable_copy(&view, source, target))
            .or_else(|| self.with_own_files(reader, &view, source, target, hidden))
            .unwrap_or(view)
    }

    fn writable_copy(&mut self, view: &Staged, source: &Path, target: &Path) -> Option<Staged> {
        // An overlay cannot be the upper layer of another, so the copy would be of no use.
        statfs(&self.root.scratch).ok().filter(|found| found.filesystem_type() != OVERLAYFS_SUPER_MAGIC)?;
        let copy = self.next_scratch();
        small_copy::make(source, view.path(), &copy).ok()?;
        self.writable(&[copy], source, target).ok()
    }

    /// A view that also has the task's files as they are now, and the mount points that could not be made later.
    fn with_own_files(
        &self,
        reader: &Reader,
        view: &Staged,
        source: &Path,
        target: &Path,
        hidden: &[PathBuf],
    ) -> Option<Staged> {
        let (own, added) = (self.below.dir(target).ok()?, self.staging.make(true).ok()?);
        let points = NewRoot::open(&added).ok()?;
        for (from, point) in self.mount_points() {
            let Ok(inner) = point.strip_prefix(target) else { continue };
            // A directory in this layer would cover a link of the machine.
            let has_link = inner.ancestors().any(|path| view.path().join(path).is_symlink());
            if from.exists() && !has_link && !view.path().join(inner).exists() {
                if from.is_dir() { points.dir(inner) } else { points.file(inner) }.ok()?;
            }
        }
        let [marks, source] = self.layers(source, hidden).ok()?;
        reader.view(self.staging, &[path_of(&own), added, marks, source]).ok()
    }

    fn read_only(&self, source: &Path, hidden: &[PathBuf]) -> Result<Staged, String> {
        let staged = self.staging.bind(source, MsFlags::MS_RDONLY)?.apart()?;
        hidden.iter().try_for_each(|path| cover(&staged.path().join(path)))?;
        Ok(staged)
    }

    /// A layer that removes the hidden paths, and the source beneath it.
    fn layers(&self, source: &Path, hidden: &[PathBuf]) -> Result<[PathBuf; 2], String> {
        let marks = self.staging.make(true)?;
        make_like(&marks, source)
            .and_then(|()| hidden.iter().try_for_each(|path| white_out(&marks, source, path)))
            .map_err(|error| format!("cannot hide files of {}: {error}", source.display()))?;
        Ok([marks, source.to_owned()])
    }

    fn writable(&mut self, layers: &[PathBuf], source: &Path, target: &Path) -> Result<Staged, String> {
        let cannot = |error: io::Error| cannot_make(target, &error);
        let work_dir = self.next_scratch();
        fs::create_dir_all(&work_dir).map_err(cannot)?;
        let (lower, work, upper) =
            (Lower::open(layers)?, handle(&work_dir)?, self.below.dir(target).map_err(cannot)?);
        // As in Nomad, use the permissions of the host's directory.
        make_like(&path_of(&upper), if target.exists() { target } else { source }).map_err(cannot)?;
        let text = |handle| path_of(handle).display().to_string();
        // `volatile` skips the sync on unmount.
        let options =
            format!("{},upperdir={},workdir={},volatile", lower.option(), text(&upper), text(&work));
        self.staging.fresh("overlay", MsFlags::MS_NODEV, &options)
    }

    fn next_scratch(&mut self) -> PathBuf {
        self.scratches += 1;
        self.root.scratch.join(self.scratches.to_string())
    }
}

/// Also for a file that the machine does not have yet.
fn without_links(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok().or_else(|| Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?)))
}

/// Those of the paths that lie below a directory, relative to it.
fn below(dir: &Path, paths: &[PathBuf]) -> Vec<PathBuf> {
    paths
        .iter()
        .filter(|path| *path != dir)
        .filter_map(|path| Some(path.strip_prefix(dir).ok()?.to_owned()))
        .collect()
}

/// Marks a path of `source` as removed in a layer above it.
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

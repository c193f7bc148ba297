//! Paths that no task can redirect, for a program that takes no handles: the Docker engine.
//!
//! Each handle is mounted on a tmpfs in the task's control directory. Beneath that tmpfs lies a link of the same name
//! to where the handle was found. It serves an agent that may not mount, and an engine that does not see its mounts.
//! A task can redirect such a link, so a [`PinProbe`] finds those nodes.
//!
//! Where mounts are shared, the kernel repeats each mount and unmount in every other view of the directory. The
//! unmounting of a pin has to reach its copies in those views, and must not reach the task's own `secrets` of which
//! it holds a copy. So a pin first becomes a slave in a private place, and then moves to its name.

use std::io;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::unistd::symlinkat;

use crate::dir::existing;
use crate::found::path_of;
use crate::{Dir, Found, TaskDirs, secrets};

/// The subdirectory of the task's control directory.
const NAME: &str = "mounts";
/// The subdirectory of the directory of all allocations on which a [`PinProbe`] is mounted.
const PROBE: &str = ".pin-probe";
/// The private place on the tmpfs.
const STAGING: &str = "staging";
const NO_TEXT: Option<&str> = None;

/// What a container wants of a pinned path.
#[derive(Debug, Clone, Copy, Default)]
pub struct PinOptions {
    /// A missing path becomes a directory.
    pub create: bool,
    /// What the container mounts there appears in the allocation. It sees no mounts that were there before.
    pub shared: bool,
}

/// The pinned paths of one start of a task. They last until [`TaskDirs::release_pins`].
pub struct Pins<'a> {
    task: &'a TaskDirs,
    tree: Dir,
    links: Dir,
    /// `None` without permission to mount.
    mounts: Option<Dir>,
    count: u32,
}

impl TaskDirs {
    /// Begins a new set of pinned paths, which replaces the last one.
    pub fn pins(&self) -> io::Result<Pins<'_>> {
        self.release_pins()?;
        let control = self.open_control()?;
        let links = control.keep_dir(NAME, 0o700)?;
        let mounts = cover(&control, NAME)?;
        if let Some(mounts) = &mounts {
            let staging = mounts.keep_dir(STAGING, 0o700)?;
            bind(&path_of(&staging.handle), &Found::itself(&staging)?, MsFlags::MS_BIND)?;
            propagate(&mounts.entry(STAGING)?, MsFlags::MS_PRIVATE)?;
        }
        Ok(Pins { task: self, tree: self.alloc.open()?, links, mounts, count: 0 })
    }

    /// Removes the pinned paths, if there are any. A running container keeps what it has mounted.
    pub fn release_pins(&self) -> io::Result<()> {
        let Some(control) = existing(self.open_control())? else { return Ok(()) };
        secrets::detach(&control, NAME)?;
        control.remove_all(NAME)
    }
}

impl Pins<'_> {
    /// Returns a path that leads to what is now at `path` in the allocation.
    ///
    /// # Errors
    ///
    /// `EXDEV` for a path that leads out of the allocation, to its own directory or to a device.
    pub fn add(&mut self, path: &Path, options: PinOptions) -> io::Result<PathBuf> {
        if options.create && existing(self.tree.find(path))?.is_none() {
            self.tree.make_dirs(path)?;
        }
        let found = self.tree.find(path)?;
        let kind = found.metadata().file_type();
        if found.place().as_os_str().is_empty() || kind.is_block_device() || kind.is_char_device() {
            return Err(Errno::EXDEV.into());
        }
        self.add_found(&found, &self.task.alloc.path().join(found.place()), options)
    }

    /// Like [`Pins::add`], for a file that has been found at the absolute path `place`, also outside of the allocation.
    pub fn add_found(&mut self, found: &Found, place: &Path, options: PinOptions) -> io::Result<PathBuf> {
        self.count += 1;
        let name = self.count.to_string();
        symlinkat(place, &self.links.handle, name.as_str())?;
        if let Some(mounts) = &self.mounts {
            let at = mount_point(mounts, &name, found)?;
            if options.shared {
                bind(&found.path(), &at, MsFlags::MS_BIND)?;
            } else {
                let staging = mounts.dir(STAGING)?;
                bind(
                    &found.path(),
                    &mount_point(&staging, &name, found)?,
                    MsFlags::MS_BIND | MsFlags::MS_REC,
                )?;
                let staged = staging.entry(&name)?;
                propagate(&staged, MsFlags::MS_SLAVE | MsFlags::MS_REC)?;
                bind(&staged.path(), &at, MsFlags::MS_MOVE)?;
            }
        }
        Ok(self.task.control.join(NAME).join(name))
    }
}

/// A directory that exists only on a mount of the agent. A program that finds it would also find the pinned paths.
pub struct PinProbe {
    alloc_dir: Dir,
    path: PathBuf,
}

impl PinProbe {
    /// `None` without permission to mount. Dropping the probe removes it.
    pub fn mount(alloc_dir: &Path) -> io::Result<Option<PinProbe>> {
        let path = alloc_dir.join(PROBE).join(NAME);
        let probe = PinProbe { alloc_dir: Dir::open_trusted(alloc_dir)?, path };
        // A killed agent may have left its own.
        secrets::detach(&probe.alloc_dir, PROBE)?;
        probe.alloc_dir.keep_dir(PROBE, 0o700)?;
        let Some(mounted) = cover(&probe.alloc_dir, PROBE)? else { return Ok(None) };
        mounted.keep_dir(NAME, 0o700)?;
        Ok(Some(probe))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// False also if the agent may not look into that process.
    pub fn is_seen_by(&self, pid: i32) -> bool {
        Path::new(&format!("/proc/{pid}/root{}", self.path.display())).is_dir()
    }
}

impl Drop for PinProbe {
    fn drop(&mut self) {
        // The next probe removes what stays.
        let _ = secrets::detach(&self.alloc_dir, PROBE).and_then(|()| self.alloc_dir.remove_all(PROBE));
    }
}

/// Mounts a small tmpfs on a subdirectory, and opens it. `None` without permission to mount.
fn cover(parent: &Dir, name: &str) -> io::Result<Option<Dir>> {
    let at = parent.entry(name)?;
    match mount(Some("tmpfs"), &at.path(), Some("tmpfs"), MsFlags::empty(), Some("size=4k,mode=0700")) {
        Err(Errno::EPERM | Errno::EACCES) => Ok(None),
        mounted => mounted.map_err(io::Error::from).and_then(|()| parent.dir(name)).map(Some),
    }
}

/// Makes a directory or a file on which `source` can be mounted.
fn mount_point(dir: &Dir, name: &str, source: &Found) -> io::Result<Found> {
    if source.metadata().is_dir() {
        dir.keep_dir(name, 0o700)?;
    } else {
        dir.edit(name)?;
    }
    dir.entry(name)
}

fn bind(source: &Path, at: &Found, flags: MsFlags) -> io::Result<()> {
    Ok(mount(Some(source), &at.path(), NO_TEXT, flags, NO_TEXT)?)
}

fn propagate(mounted: &Found, flags: MsFlags) -> io::Result<()> {
    Ok(mount(NO_TEXT, &mounted.path(), NO_TEXT, flags, NO_TEXT)?)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use nix::mount::{MntFlags, umount2};

    use super::*;
    use crate::AllocDir;

    #[test]
    fn a_pinned_path_keeps_its_file_when_the_task_swaps_the_name() {
        if !require::require("root", nix::unistd::geteuid().is_root()) {
            return;
        }
        let home = tempfile::tempdir().unwrap();
        // Mounts are shared on a machine with systemd.
        mount(Some("tmpfs"), home.path(), Some("tmpfs"), MsFlags::empty(), NO_TEXT).unwrap();
        mount(NO_TEXT, home.path(), NO_TEXT, MsFlags::MS_SHARED, NO_TEXT).unwrap();
        // An agent in a container often has a second view of its directory.
        let view = tempfile::tempdir().unwrap();
        mount(Some(home.path()), view.path(), NO_TEXT, MsFlags::MS_BIND, NO_TEXT).unwrap();
        let alloc = AllocDir::at(home.path().join("a"));
        alloc.make().unwrap();
        let task = alloc.task("t");
        task.make(1).unwrap();
        task.write("local", "file", b"own").unwrap();
        task.write("secrets", "file", b"secret").unwrap();
        let mut pins = task.pins().unwrap();
        let [local, file, whole] = ["t/local", "t/local/file", "t"]
            .map(|path| pins.add(path.as_ref(), PinOptions::default()).unwrap());
        let shared = pins.add("t".as_ref(), PinOptions { shared: true, create: false }).unwrap();
        mount(Some("tmpfs"), &shared.join("tmp"), Some("tmpfs"), MsFlags::empty(), NO_TEXT).unwrap();
        fs::write(shared.join("tmp/passed"), "").unwrap();
        assert!(task.task.join("tmp/passed").exists() && whole.join("tmp/passed").exists());
        fs::rename(&task.local, task.task.join("old")).unwrap();
        std::os::unix::fs::symlink(home.path(), &task.local).unwrap();
        let read = [local.join("file"), file, whole.join("secrets/file")]
            .map(|path| fs::read_to_string(path).unwrap());
        assert_eq!(read, ["own", "own", "secret"]);
        for path in ["t/local", "t/..", ".drover", "../outside"] {
            assert!(pins.add(path.as_ref(), PinOptions { create: true, shared: false }).is_err(), "{path}");
        }
        task.release_pins().unwrap();
        assert_eq!(fs::read(task.secrets.join("file")).unwrap(), b"secret");
        alloc.remove().unwrap();
        let mut left = crate::mounts::points();
        left.retain(|place| place.starts_with(home.path()) || place.starts_with(view.path()));
        assert_eq!(left, [home.path(), view.path()]);
        left.iter().for_each(|place| umount2(place, MntFlags::MNT_DETACH).unwrap());
    }
}

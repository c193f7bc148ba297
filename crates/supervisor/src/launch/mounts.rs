//! Mounts for a task's new root. Each is finished where no task reaches, and only then moved into the root.
//!
//! A job controls the links and names in its root, also while that is built. A path that is looked up a second time,
//! to restrict what has just been mounted there, could lead elsewhere and leave the mount unrestricted.

use std::cell::Cell;
use std::fs;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use nix::fcntl::{OFlag, open};
use nix::mount::{MsFlags, mount};
use nix::sys::stat::Mode;
use nix::sys::statvfs::{FsFlags, statvfs};

use super::new_root::path_of;

/// Flags of file systems that hold no programs and no devices.
pub(super) const PLAIN: MsFlags = MsFlags::MS_NOSUID.union(MsFlags::MS_NODEV).union(MsFlags::MS_NOEXEC);
const NO_TEXT: Option<&str> = None;

/// A tmpfs in the task's control directory, which vanishes with the old root.
pub(super) struct Staging {
    dir: PathBuf,
    count: Cell<u32>,
}

/// A mount that no task can reach yet.
pub(super) struct Staged(pub(super) PathBuf);

/// The lower layers of an overlay. Handles keep commas and colons of the paths out of the options.
pub(super) struct Lower(Vec<OwnedFd>);

impl Staging {
    pub(super) fn new(dir: PathBuf) -> Result<Self, String> {
        fs::create_dir_all(&dir).map_err(|error| format!("cannot make {}: {error}", dir.display()))?;
        fresh("tmpfs", &dir, MsFlags::empty(), "mode=700,size=64k")?;
        Ok(Staging { dir, count: Cell::new(0) })
    }

    /// Makes an empty directory or file.
    pub(super) fn make(&self, is_dir: bool) -> Result<PathBuf, String> {
        let path = self.dir.join(self.count.replace(self.count.get() + 1).to_string());
        let made = if is_dir { fs::create_dir(&path) } else { fs::write(&path, "") };
        made.map_err(|error| format!("cannot prepare a mount: {error}"))?;
        Ok(path)
    }

    /// Mounts a new file system.
    pub(super) fn fresh(&self, kind: &str, flags: MsFlags, options: &str) -> Result<Staged, String> {
        let at = self.make(true)?;
        fresh(kind, &at, flags, options).map(|()| Staged(at))
    }

    /// Mounts a new device file, which `create` makes at the path that it is given.
    pub(super) fn device(&self, create: impl FnOnce(&Path) -> Result<(), String>) -> Result<Staged, String> {
        let (node, at) = (self.make(true)?.join("node"), self.make(false)?);
        create(&node)?;
        bind_device(&node, &at, MsFlags::empty()).map(|()| Staged(at))
    }

    /// Mounts a path of the machine with `flags` and without devices. With `MS_REC` its submounts come too, as they are.
    pub(super) fn bind(&self, source: &Path, flags: MsFlags) -> Result<Staged, String> {
        let at = self.make(source.is_dir())?;
        bind(source, &at, flags).map(|()| Staged(at))
    }
}

impl Staged {
    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// Keeps out what the machine mounts below the source later. Such a mount would come without restrictions.
    pub(super) fn apart(self) -> Result<Self, String> {
        mount(NO_TEXT, &self.0, NO_TEXT, MsFlags::MS_PRIVATE | MsFlags::MS_REC, NO_TEXT)
            .map_err(|error| format!("cannot separate a mount: {error}"))?;
        Ok(self)
    }

    /// Moves the mount and its submounts, with their flags.
    pub(super) fn attach(self, at: &OwnedFd) -> nix::Result<()> {
        mount(Some(&self.0), &path_of(at), NO_TEXT, MsFlags::MS_MOVE, NO_TEXT)
    }
}

impl Lower {
    /// The first layer lies on top.
    pub(super) fn open(layers: &[PathBuf]) -> Result<Self, String> {
        layers.iter().map(|layer| handle(layer)).collect::<Result<_, _>>().map(Lower)
    }

    pub(super) fn option(&self) -> String {
        let paths: Vec<_> = self.0.iter().map(|layer| path_of(layer).display().to_string()).collect();
        format!("lowerdir={}", paths.join(":"))
    }
}

/// Names a path that no task controls, without opening the file.
pub(super) fn handle(path: &Path) -> Result<OwnedFd, String> {
    open(path, OFlag::O_PATH | OFlag::O_CLOEXEC, Mode::empty())
        .map_err(|error| format!("cannot find {}: {error}", path.display()))
}

/// Mounts a new file system at a path that no task controls.
pub(super) fn fresh(kind: &str, at: &Path, flags: MsFlags, options: &str) -> Result<(), String> {
    mount(Some(kind), at, Some(kind), flags, Some(options))
        .map_err(|error| format!("cannot mount {kind}: {error}"))
}

/// Like [`Staging::bind`], at a path that no task controls.
pub(super) fn bind(source: &Path, at: &Path, flags: MsFlags) -> Result<(), String> {
    bind_device(source, at, flags & MsFlags::MS_REC)?;
    restrict(at, flags - MsFlags::MS_REC)
        .map_err(|error| format!("cannot protect {}: {error}", source.display()))
}

/// Like [`bind`], but a device there works.
pub(super) fn bind_device(source: &Path, at: &Path, flags: MsFlags) -> Result<(), String> {
    mount(Some(source), at, NO_TEXT, MsFlags::MS_BIND | flags, NO_TEXT)
        .map_err(|error| format!("cannot mount {}: {error}", source.display()))
}

/// Puts an empty directory, or a file that cannot be opened, over a path that no task controls, if that exists.
pub(super) fn cover(at: &Path) -> Result<(), String> {
    match at.metadata() {
        Ok(found) if found.is_dir() => fresh("tmpfs", at, PLAIN | MsFlags::MS_RDONLY, "mode=755,size=4k"),
        Ok(_) => bind(Path::new("/dev/null"), at, MsFlags::MS_RDONLY),
        Err(_) => Ok(()),
    }
}

/// Adds `nodev` and `also` to a mount's flags. Tasks may create device files, which could otherwise expose the host's
/// disks.
pub(super) fn restrict(at: &Path, also: MsFlags) -> nix::Result<()> {
    let has = statvfs(at)?.flags();
    // The kernel keeps the flags about access times by itself if none is named.
    let kept = [
        (FsFlags::ST_RDONLY, MsFlags::MS_RDONLY),
        (FsFlags::ST_NOSUID, MsFlags::MS_NOSUID),
        (FsFlags::ST_NOEXEC, MsFlags::MS_NOEXEC),
    ];
    let start = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_NODEV | also;
    let kept = kept.into_iter().filter(|(known, _)| has.contains(*known));
    mount(NO_TEXT, at, NO_TEXT, kept.fold(start, |all, (_, flag)| all | flag), NO_TEXT)
}

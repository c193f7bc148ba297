//! Resolves a path of the machine one name at a time, stops at whatever is hidden, and refuses an end outside
//! of the directories for `file` sources.
//!
//! The kernel's own resolution would pass through `/proc/PID/root` without a trace in the result, and a check of the
//! path before opening it would race with a task that changes a link.

use std::ffi::{OsStr, OsString};
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use nix::sys::statfs::{CGROUP_SUPER_MAGIC, CGROUP2_SUPER_MAGIC, PROC_SUPER_MAGIC, SYSFS_MAGIC, fstatfs};
use rustix::fs::{Mode, OFlags, open, openat, readlinkat};
use rustix::io::Errno;

use crate::hidden::Hidden;

/// Most links in one path, as in the kernel.
const LINKS_MAX: u32 = 40;
const LOOK: OFlags = OFlags::PATH.union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);

/// A file or directory that may be read.
pub(super) struct Found {
    pub(super) metadata: Metadata,
    parent: File,
    name: OsString,
}

pub(super) enum Unreached {
    Hidden,
    Unlisted,
    Failed(io::Error),
}

impl<E: Into<io::Error>> From<E> for Unreached {
    fn from(error: E) -> Self {
        Unreached::Failed(error.into())
    }
}

/// `path` is absolute.
pub(super) fn find(path: &Path, hidden: &Hidden) -> Result<Found, Unreached> {
    let mut has_entered = false;
    match walk(path, hidden, &mut has_entered) {
        // The error would tell a job which other files the machine has.
        Err(Unreached::Failed(_)) if !has_entered => Err(Unreached::Unlisted),
        outcome => outcome,
    }
}

/// `has_entered` becomes true when the path passes a directory for `file` sources.
fn walk(path: &Path, hidden: &Hidden, has_entered: &mut bool) -> Result<Found, Unreached> {
    let root = || open("/", LOOK, Mode::empty()).map(File::from);
    let (mut parent, mut links) = (root()?, 0);
    let mut ahead = reversed(path);
    loop {
        let name = ahead.pop().unwrap_or_else(|| ".".into());
        let next = File::from(if name == "/" {
            root()?.into()
        } else {
            openat(&parent, &name, LOOK, Mode::empty())?
        });
        let metadata = next.metadata()?;
        if hidden.is(&metadata) || describes_kernel(&next)? {
            return Err(Unreached::Hidden);
        }
        *has_entered |= hidden.is_source_dir(&metadata);
        if metadata.is_symlink() {
            links += 1;
            if links > LINKS_MAX {
                return Err(Errno::LOOP.into());
            }
            let target = readlinkat(&next, "", Vec::new())?;
            ahead.extend(reversed(Path::new(OsStr::from_bytes(target.as_bytes()))));
        } else if ahead.is_empty() {
            let is_listed = lies_in_source_dir(if metadata.is_dir() { &next } else { &parent }, hidden)?;
            return if is_listed { Ok(Found { metadata, parent, name }) } else { Err(Unreached::Unlisted) };
        } else {
            parent = next;
        }
    }
}

/// Asks the directory for its parents, because the names that have led to it may have been links, or may have moved.
fn lies_in_source_dir(dir: &File, hidden: &Hidden) -> io::Result<bool> {
    let (mut dir, mut below) = (dir.try_clone()?, None);
    loop {
        let metadata = dir.metadata()?;
        if hidden.is_source_dir(&metadata) {
            return Ok(true);
        }
        // The root is its own parent.
        let identity = (metadata.dev(), metadata.ino());
        if below.replace(identity) == Some(identity) {
            return Ok(false);
        }
        dir = File::from(openat(&dir, "..", LOOK, Mode::empty())?);
    }
}

impl Found {
    /// Opens it for reading, and fails if the name has gone to another file meanwhile.
    pub(super) fn open(&self) -> io::Result<File> {
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
        let file = File::from(openat(&self.parent, &self.name, flags, Mode::empty())?);
        let now = file.metadata()?;
        match (now.dev(), now.ino()) == (self.metadata.dev(), self.metadata.ino()) {
            true => Ok(file),
            false => Err(io::Error::other("it was replaced during the copy")),
        }
    }
}

fn reversed(path: &Path) -> Vec<OsString> {
    path.iter().rev().map(OsStr::to_owned).collect()
}

/// These file systems may be mounted a second time anywhere, such as `/host/proc` in a container.
fn describes_kernel(file: &File) -> nix::Result<bool> {
    let kinds = [PROC_SUPER_MAGIC, SYSFS_MAGIC, CGROUP_SUPER_MAGIC, CGROUP2_SUPER_MAGIC];
    Ok(kinds.contains(&fstatfs(file)?.filesystem_type()))
}

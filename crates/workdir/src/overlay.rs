//! Replaces files in the overlays of a running task, which do not notice a change that is made beneath them.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use nix::sys::statfs::{OVERLAYFS_SUPER_MAGIC, fstatfs};
use nix::sys::statvfs::FsFlags;

use crate::{Dir, Found, Owner, TaskDirs};

impl TaskDirs {
    /// Writes a file of the allocation as the process `pid` sees it, if that is through an overlay in the task's root.
    /// The overlay passes it on to the task's directory. Returns true if the content has changed.
    pub fn write_through_overlay(
        &self,
        pid: i32,
        place: &Path,
        bytes: &[u8],
        owner: Owner,
    ) -> io::Result<bool> {
        match self.overlay_of(pid, place).zip(place.file_name()) {
            Some((dir, name)) => dir.write(name, bytes, owner),
            None => Ok(false),
        }
    }

    /// The task controls what lies below its root, so no link is followed, and no volume is written to.
    fn overlay_of(&self, pid: i32, place: &Path) -> Option<Dir> {
        let inside = place.strip_prefix(&self.name).ok()?.parent()?;
        let root = Dir::open_trusted(Path::new(&format!("/proc/{pid}/root"))).ok()?;
        let (own, dir) = (identity(&self.open_own().ok()?)?, root.dir(inside).ok()?);
        let found = fstatfs(&dir.handle).ok().filter(|found| !found.flags().contains(FsFlags::ST_RDONLY))?;
        let is_overlay = found.filesystem_type() == OVERLAYFS_SUPER_MAGIC;
        (identity(&root)? == own && is_overlay && identity(&dir)?.0 != own.0).then_some(dir)
    }
}

/// The device and the inode.
fn identity(dir: &Dir) -> Option<(u64, u64)> {
    Found::itself(dir).ok().map(|found| (found.metadata().dev(), found.metadata().ino()))
}

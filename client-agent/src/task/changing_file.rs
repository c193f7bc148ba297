//! Writes a file that may change while its task runs, so that the task sees the change wherever it reads the file.

use std::io;
use std::path::Path;

use model::TaskGroup;
use workdir::{Owner, TaskDirs};

pub(super) struct ChangingFile<'a> {
    pub(super) group: Option<&'a TaskGroup>,
    pub(super) dirs: &'a TaskDirs,
    /// The process of a running task that sees files through overlays.
    pub(super) overlay_pid: Option<i32>,
    /// The path below the allocation's directory.
    pub(super) place: &'a Path,
}

impl ChangingFile<'_> {
    /// `tree` is the allocation's directory. Returns true if the content has changed.
    pub(super) fn write(&self, tree: &workdir::Dir, bytes: &[u8], owner: Owner) -> io::Result<bool> {
        let through = |pid| self.dirs.write_through_overlay(pid, self.place, bytes, owner);
        let has_changed = self.overlay_pid.map_or(Ok(false), through)?;
        let name = self.place.file_name().unwrap_or_default().to_string_lossy();
        let written = if self.group.is_some_and(|group| group.may_mount_file(&name)) {
            tree.write_mounted(self.place, bytes, owner)
        } else {
            tree.write(self.place, bytes, owner)
        };
        Ok(written? || has_changed)
    }
}

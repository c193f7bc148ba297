//! Lets one group of the machine read the tasks' logs, and nothing else of an allocation.
//!
//! The group may pass through the allocation's directory and through `alloc`, and list and read `alloc/logs`. Everything
//! else in the first two refuses it, also what is made there later. The list of the allocation's directory records the
//! group.

use std::collections::BTreeSet;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use sorting::Inserted;

use crate::access_list::{AccessList, GROUP, USER};
use crate::users::{CHANGING, of_tasks};
use crate::{AllocDir, CONTROL, Dir, Found};

/// Lets the group list the allocations, as a collector's pattern of paths needs.
///
/// # Errors
///
/// The file system must have access control lists.
pub fn show_allocations_to(alloc_dir: &Path, group: u32) -> io::Result<()> {
    let dir = Found::itself(&Dir::open_trusted(alloc_dir)?)?;
    AccessList::of(&dir)?.with(GROUP, [group], 0o5).store(&dir)
}

impl AllocDir {
    /// Opens the logs to this group alone, or with `None` to no group. It also works while tasks run.
    pub fn open_logs_to(&self, group: Option<u32>) -> io::Result<()> {
        let _changing = CHANGING.lock();
        let root = self.open_plain()?;
        let itself = Found::itself(&root)?;
        let list = AccessList::of(&itself)?;
        if list.named(GROUP).into_iter().eq(group) {
            return Ok(());
        }
        // No group passes until the rest is in place.
        list.without(GROUP).store(&itself)?;
        for dir in [&itself, &Found::itself(&root.dir("alloc")?)?] {
            AccessList::refuse_in_new_files(dir, group)?;
        }
        let Some(group) = group else { return Ok(()) };
        let users = of_tasks(&root)?.into_values().inserted();
        for (dir, open) in [(&root, "alloc"), (&root.dir("alloc")?, "logs")] {
            for name in dir.names()?.filter(|name| name != open && name != CONTROL) {
                // A task may have removed it since.
                dir.entry(name).ok().map_or(Ok(()), |found| give(&found, group, 0o0, &users))?;
            }
        }
        arrange_shared(&root, group, &users)?;
        AccessList::of(&itself)?.with(GROUP, [group], 0o1).store(&itself)
    }
}

/// Sets the lists of `alloc` and its three directories, which a task can replace. `users` are those of the tasks.
pub(crate) fn arrange_shared(root: &Dir, group: u32, users: &BTreeSet<u32>) -> io::Result<()> {
    let shared = root.dir("alloc")?;
    for (name, bits) in [("data", 0o0), ("tmp", 0o0), ("logs", 0o5)] {
        if let Some(found) = shared.entry(name).ok().filter(|found| found.metadata().is_dir()) {
            AccessList::refuse_in_new_files(&found, None)?;
            give(&found, group, bits, users)?;
        }
    }
    let shared = Found::itself(&shared)?;
    AccessList::refuse_in_new_files(&shared, Some(group))?;
    give(&shared, group, 0o1, users)
}

/// Gives the group these bits. A task's user may be in the group, and keeps what all users have.
fn give(found: &Found, group: u32, bits: u16, users: &BTreeSet<u32>) -> io::Result<()> {
    let kind = found.metadata();
    // A file with a second name may belong to something outside.
    if kind.is_symlink() || !kind.is_dir() && kind.nlink() != 1 {
        return Ok(());
    }
    let list = AccessList::of(found)?;
    let (named, theirs) = (list.named(USER), list.of_others());
    list.without(GROUP)
        .with(GROUP, [group], bits)
        .with(USER, users.difference(&named).copied(), theirs)
        .store(found)
}

//! Decides which users of the machine reach an allocation's files.
//!
//! Tasks see their directories with mode 0777, so the allocation's own directory has to keep other users out. It is
//! closed to all but the agent. An access control list opens it to each user that a task without isolation runs as,
//! and the directories of the other tasks get a list that refuses this user.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io;
use std::os::unix::fs::MetadataExt;

use parking_lot::Mutex;
use sorting::Inserted;

use crate::access_list::{AccessList, GROUP, USER};
use crate::{CONTROL, Dir, Found, TaskDirs, log_group};

/// Tasks start at the same time, and each reads a list before it writes one.
pub(crate) static CHANGING: Mutex<()> = Mutex::new(());

impl TaskDirs {
    /// Says that the task runs as this user. `by_path` is for a task that reaches its files through the machine's
    /// paths; the others get theirs mounted.
    ///
    /// # Errors
    ///
    /// With `by_path`, the file system must have access control lists.
    pub fn run_as(&self, uid: u32, by_path: bool) -> io::Result<()> {
        let agent = nix::unistd::geteuid();
        if !agent.is_root() || uid == agent.as_raw() {
            return Ok(());
        }
        let _changing = CHANGING.lock();
        Found::itself(&self.open_secrets()?)?.set_owner(Some(uid), None)?;
        let root = self.alloc.open_plain()?;
        let itself = Found::itself(&root)?;
        let list = AccessList::of(&itself)?.with(USER, by_path.then_some(uid), 0o5);
        refuse_in_other_tasks(&root, &list)?;
        if by_path { list.store(&itself) } else { Ok(()) }
    }
}

/// Closes an allocation that an earlier release has left open to every user.
pub(crate) fn close(root: &Dir) -> io::Result<()> {
    let root = Found::itself(root)?;
    if root.metadata().mode() & 0o007 == 0 { Ok(()) } else { root.set_mode(0o700) }
}

/// Keeps each admitted user out of the directories of tasks that run as another, and the group of the logs out of all.
pub(crate) fn separate(root: &Dir) -> io::Result<()> {
    let _changing = CHANGING.lock();
    refuse_in_other_tasks(root, &AccessList::of(&Found::itself(root)?)?)
}

/// `list` is that of the allocation's directory.
fn refuse_in_other_tasks(root: &Dir, list: &AccessList) -> io::Result<()> {
    let (admitted, group) = (list.named(USER), list.named(GROUP).pop_first());
    if admitted.is_empty() && group.is_none() {
        return Ok(());
    }
    let users = of_tasks(root)?;
    for name in root.names()?.filter(|name| name != "alloc" && name != CONTROL) {
        let Ok(task) = root.dir(&name) else { continue };
        let (task, own) = (Found::itself(&task)?, users.get(&name).copied());
        if group.is_some() {
            AccessList::refuse_in_new_files(&task, None)?;
        }
        let refusing = AccessList::of_mode(0o777).with(USER, admitted.clone(), 0o0).with(GROUP, group, 0o0);
        refusing.with(USER, own, 0o7).store(&task)?;
    }
    let users: BTreeSet<u32> = users.into_values().inserted();
    group.map_or(Ok(()), |group| log_group::arrange_shared(root, group, &users))
}

/// The user of each task by its name: the owner of its secrets.
pub(crate) fn of_tasks(root: &Dir) -> io::Result<BTreeMap<OsString, u32>> {
    let user =
        |name: OsString| Some((name.clone(), root.dir(name).ok()?.entry("secrets").ok()?.metadata().uid()));
    Ok(root.names()?.filter(|name| name != "alloc" && name != CONTROL).filter_map(user).inserted())
}

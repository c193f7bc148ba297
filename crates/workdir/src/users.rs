//! Decides which users of the machine reach an allocation's files.
//!
//! Tasks see their directories with mode 0777, so the allocation's own directory has to keep other users out. It is
//! closed to all but the agent. An access control list opens it to each user that a task without isolation runs as,
//! and the directories of the other tasks get a list that refuses this user.

use std::collections::BTreeSet;
use std::io;
use std::os::unix::fs::MetadataExt;

use parking_lot::Mutex;
use rustix::fs::{XattrFlags, getxattr, setxattr};
use rustix::io::Errno;
use sorting::Inserted;

use crate::found::path_of;
use crate::{CONTROL, Dir, Found, TaskDirs};

/// The list is this attribute: a version, then entries of a tag, permission bits and an id. See `acl(5)`.
const ATTRIBUTE: &str = "system.posix_acl_access";
const VERSION: u32 = 2;
const ENTRY_BYTES: usize = 8;
const LIST_BYTES_MAX: usize = 4096;
const OWNER: u16 = 0x01;
const USER: u16 = 0x02;
const GROUP: u16 = 0x04;
const MASK: u16 = 0x10;
const OTHERS: u16 = 0x20;

/// Tasks start at the same time, and each reads a list before it writes one.
static CHANGING: Mutex<()> = Mutex::new(());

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
        let mut admitted = admitted(&root)?;
        admitted.extend(by_path.then_some(uid));
        refuse_in_other_tasks(&root, &admitted)?;
        if admitted.is_empty() { Ok(()) } else { set_list(&root, &admitted, 0o5, 0o0) }
    }
}

/// Closes an allocation that an earlier release has left open to every user.
pub(crate) fn close(root: &Dir) -> io::Result<()> {
    let root = Found::itself(root)?;
    if root.metadata().mode() & 0o007 == 0 { Ok(()) } else { root.set_mode(0o700) }
}

/// Keeps each admitted user out of the directories of tasks that run as another.
pub(crate) fn separate(root: &Dir) -> io::Result<()> {
    let _changing = CHANGING.lock();
    refuse_in_other_tasks(root, &admitted(root)?)
}

fn refuse_in_other_tasks(root: &Dir, admitted: &BTreeSet<u32>) -> io::Result<()> {
    if admitted.is_empty() {
        return Ok(());
    }
    for name in root.names()?.filter(|name| name != "alloc" && name != CONTROL) {
        let Ok(task) = root.dir(name) else { continue };
        let own = task.entry("secrets").ok().map(|secrets| secrets.metadata().uid());
        set_list(&task, &admitted.iter().copied().filter(|uid| Some(*uid) != own).inserted(), 0o0, 0o7)?;
    }
    Ok(())
}

fn admitted(root: &Dir) -> io::Result<BTreeSet<u32>> {
    let mut list = [0; LIST_BYTES_MAX];
    let length = match getxattr(path_of(&root.handle), ATTRIBUTE, &mut list) {
        Err(Errno::NODATA | Errno::NOTSUP) => 0,
        read => read?,
    };
    let (entries, _) = list.get(size_of_val(&VERSION)..length).unwrap_or_default().as_chunks::<ENTRY_BYTES>();
    let of_users = entries.iter().filter(|entry| entry.starts_with(&USER.to_le_bytes()));
    Ok(of_users.map(|&[.., a, b, c, d]| u32::from_le_bytes([a, b, c, d])).inserted())
}

/// Gives `users` the permission bits `theirs`, the owner all, and every other user `others`.
fn set_list(dir: &Dir, users: &BTreeSet<u32>, theirs: u16, others: u16) -> io::Result<()> {
    let entry = |tag: u16, bits: u16, id: u32| {
        [&tag.to_le_bytes()[..], &bits.to_le_bytes(), &id.to_le_bytes()].concat()
    };
    let mut list = VERSION.to_le_bytes().to_vec();
    list.extend(entry(OWNER, 0o7, u32::MAX));
    list.extend(users.iter().flat_map(|uid| entry(USER, theirs, *uid)));
    for (tag, bits) in [(GROUP, others), (MASK, theirs | others), (OTHERS, others)] {
        list.extend(entry(tag, bits, u32::MAX));
    }
    setxattr(path_of(&dir.handle), ATTRIBUTE, &list, XattrFlags::empty()).map_err(|error| match error {
        Errno::NOTSUP => {
            io::Error::other("the file system of alloc_dir needs POSIX access control lists for that")
        }
        other => other.into(),
    })
}

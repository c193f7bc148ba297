//! Whether the agent runs in a chroot.
//!
//! A task's root then lies inside the machine's, and does not replace it. A command that joins the task's mount
//! namespace, such as a script check, would start in the machine's root.

use std::sync::LazyLock;

use nix::fcntl::{OFlag, open};
use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::stat::{Mode, stat};

/// False also if the kernel does not let the agent look.
pub(super) fn holds_the_agent() -> bool {
    // Looking changes the root of the thread that does it.
    static ANSWER: LazyLock<bool> =
        LazyLock::new(|| matches!(std::thread::spawn(joining_changes_the_root).join(), Ok(Ok(true))));
    *ANSWER
}

#[expect(clippy::disallowed_methods, reason = "these are the machine's paths, which no task can change")]
fn joining_changes_the_root() -> nix::Result<bool> {
    let root = || stat("/").map(|root| (root.st_dev, root.st_ino));
    let before = root()?;
    let mounts = open("/proc/self/ns/mnt", OFlag::O_RDONLY | OFlag::O_CLOEXEC, Mode::empty())?;
    unshare(CloneFlags::CLONE_FS)?;
    setns(mounts, CloneFlags::CLONE_NEWNS)?;
    Ok(root()? != before)
}

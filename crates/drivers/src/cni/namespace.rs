//! Persistent network namespaces, bind-mounted to files as `ip netns` does.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use model::AllocId;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};

/// Cleared on reboot.
const DIRECTORY: &str = "/run/netns";

/// The file of an allocation's namespace.
pub fn path(alloc: AllocId) -> PathBuf {
    Path::new(DIRECTORY).join(alloc.to_string())
}

/// True if a namespace is bound to the allocation's file.
pub fn is_bound(alloc: AllocId) -> bool {
    // The kernel lists a mount without the links in its path.
    path(alloc).canonicalize().is_ok_and(|path| workdir::mounts::points().contains(&path))
}

/// Cheaper than [`is_bound`], and enough to notice that a namespace was deleted.
pub fn exists(path: &Path) -> bool {
    path.exists()
}

/// The namespace of a container's process; `None` if the process is gone, or the agent cannot see it.
pub fn of_container(container: &str, pid: i64) -> Option<PathBuf> {
    let namespace = PathBuf::from(format!("/proc/{pid}/ns/net"));
    is_of_container(&namespace, container).then_some(namespace)
}

/// False if the pid in `/proc/<pid>/ns/net` is missing or belongs to another process.
pub fn is_of_container(namespace: &Path, container: &str) -> bool {
    let groups =
        namespace.ancestors().nth(2).and_then(|process| fs::read_to_string(process.join("cgroup")).ok());
    groups.is_some_and(|groups| groups.contains(container))
}

/// Makes an allocation's namespace.
pub fn make(alloc: AllocId) -> io::Result<()> {
    let path = path(alloc);
    fs::create_dir_all(DIRECTORY)?;
    File::create(&path)?;
    on_own_thread(|| {
        unshare(CloneFlags::CLONE_NEWNET)?;
        let no_text: Option<&str> = None;
        Ok(mount(Some("/proc/thread-self/ns/net"), &path, no_text, MsFlags::MS_BIND, no_text)?)
    })
}

/// A thread that has left the machine's namespace must do nothing else.
pub(crate) fn on_own_thread<T: Send>(work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, work)?;
        thread.join().unwrap_or_else(|_| Err(io::Error::other("the thread panicked")))
    })
}

/// Removes an allocation's namespace, if it exists.
pub fn remove(alloc: AllocId) {
    let path = path(alloc);
    if path.exists() {
        // The namespace lasts until its remaining processes exit.
        let _ = umount2(&path, MntFlags::MNT_DETACH);
        let _ = fs::remove_file(&path);
    }
}

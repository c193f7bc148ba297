//! Tells the sockets of this node's tasks from those of the machine's other programs.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use sorting::Inserted;
use workdir::AllocDir;

use super::Listener;

/// The processes that hold the published ports of containers.
const OF_ENGINES: [&str; 5] = ["docker-proxy", "dockerd", "conmon", "podman", "rootlessport"];
/// The most ancestors of a process that are looked at.
const ANCESTORS_MAX: usize = 64;

/// Of several that share a socket, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Holder {
    /// A container engine, the kernel or a process that the agent cannot see. It may act for a task.
    Unknown,
    OtherProgram,
    Agent,
    Task,
}

/// Remembers the holders of the last call's sockets, because finding one takes a look at every open file.
#[derive(Clone)]
pub(crate) struct Holders {
    alloc_dir: PathBuf,
    by_inode: BTreeMap<u64, Holder>,
}

impl Holders {
    pub(crate) fn new(alloc_dir: PathBuf) -> Holders {
        Holders { alloc_dir, by_inode: BTreeMap::new() }
    }

    /// This blocks.
    pub(crate) fn of(&mut self, listeners: Vec<Listener>) -> Vec<(Listener, Holder)> {
        if listeners.iter().any(|listener| !self.by_inode.contains_key(&listener.inode)) {
            self.by_inode = listeners.iter().map(|listener| (listener.inode, Holder::Unknown)).inserted();
            self.search();
        }
        listeners.into_iter().map(|listener| (listener, self.by_inode[&listener.inode])).collect()
    }

    fn search(&mut self) {
        let shared = shared_dirs(AllocDir::all(&self.alloc_dir).iter().map(|(_, root)| root));
        for process in processes() {
            let files = fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
            for inode in files.filter_map(|file| socket_inode(&file.path())) {
                if let Some(known) = self.by_inode.get_mut(&inode) {
                    *known = holder(&process, &self.alloc_dir, &shared).max(*known);
                }
            }
        }
    }
}

/// Whether a container or an isolated task of these allocations runs. It asks no engine.
pub(crate) fn has_isolated_task(roots: &[AllocDir]) -> bool {
    let shared = shared_dirs(roots.iter());
    processes().any(|process| is_isolated_task(&process, &shared))
}

fn holder(process: &Path, alloc_dir: &Path, shared: &[(u64, u64)]) -> Holder {
    let mut line = std::iter::successors(Some(process.to_owned()), |child| parent(child)).take(ANCESTORS_MAX);
    if line.any(|one| is_isolated_task(&one, shared) || is_supervisor(&one, alloc_dir)) {
        return Holder::Task;
    }
    // A task that has ended during this search must not pass for another program.
    match fs::read_to_string(process.join("comm")).ok().filter(|_| process.join("root").exists()) {
        _ if process.ends_with(std::process::id().to_string()) => Holder::Agent,
        Some(name) if !OF_ENGINES.contains(&name.trim()) => Holder::OtherProgram,
        _ => Holder::Unknown,
    }
}

/// Each has its allocation's shared directory at `/alloc`.
fn is_isolated_task(process: &Path, shared: &[(u64, u64)]) -> bool {
    shared_dir_in(&process.join("root")).is_some_and(|found| shared.contains(&found))
}

fn is_supervisor(process: &Path, alloc_dir: &Path) -> bool {
    let line = fs::read(process.join("cmdline")).unwrap_or_default();
    let mut words =
        line.split(|byte| *byte == 0).skip(1).map(|word| Path::new(std::ffi::OsStr::from_bytes(word)));
    words.next() == Some(Path::new("supervisor")) && words.any(|word| word.starts_with(alloc_dir))
}

fn parent(process: &Path) -> Option<PathBuf> {
    // The process chooses its name, which need not be UTF-8.
    let status = fs::read(process.join("status")).ok()?;
    let status = String::from_utf8_lossy(&status);
    Some(Path::new("/proc").join(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim()))
}

fn shared_dirs<'a>(roots: impl Iterator<Item = &'a AllocDir>) -> Vec<(u64, u64)> {
    roots.filter_map(|root| shared_dir_in(root.path())).collect()
}

fn shared_dir_in(root: &Path) -> Option<(u64, u64)> {
    fs::symlink_metadata(root.join("alloc")).ok().map(|found| (found.dev(), found.ino()))
}

fn processes() -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().as_bytes().iter().all(u8::is_ascii_digit))
        .map(|entry| entry.path())
}

fn socket_inode(descriptor: &Path) -> Option<u64> {
    fs::read_link(descriptor).ok()?.to_str()?.strip_prefix("socket:[")?.strip_suffix(']')?.parse().ok()
}

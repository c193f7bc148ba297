//! Builds a task's root from its task directory and host directories, and enters it.
//!
//! All of these mounts are in the task's mount namespace and vanish with its last process.

use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};
use nix::sys::stat::Mode;
use nix::unistd::{chroot, pivot_root};
use workdir::Dir;

use super::account::Account;
use super::host_parts::HostParts;
use super::mounts::{Staged, Staging, bind, restrict};
use super::new_root::{NewRoot, cannot_make, path_of};
use super::own_files::OwnFiles;
use super::reader::Reader;
use super::{devices, shared_mounts};
use crate::Mount;
use crate::wire::{DeviceNode, OwnRoot};

/// Enters the new root. Any private PID namespace must already exist.
pub(super) fn enter(root: &OwnRoot, account: &Account) -> Result<(), String> {
    let mut own = CloneFlags::CLONE_NEWNS;
    own.set(CloneFlags::CLONE_NEWIPC, root.own_ipc);
    unshare(own).map_err(|error| format!("cannot make namespaces: {error}"))?;
    let shared = shared_mounts::separate(&root.mounts)?;
    hand_over(root, account)?;
    let mounted = &workdir::mounts::points();
    let cannot = |error: std::io::Error| format!("cannot open the task's directory: {error}");
    let below = NewRoot::open(&root.task_dir).map_err(cannot)?;
    bind(&root.task_dir, &root.task_dir, MsFlags::MS_REC)?;
    let place = &NewRoot::open(&root.task_dir).map_err(cannot)?;
    let own_files = OwnFiles::beside(&root.scratch);
    // Remove the overlay work directories of an earlier start. Their parent stays, and shows that there was one.
    for entry in fs::read_dir(&root.scratch).into_iter().flatten().flatten() {
        let _ = fs::remove_dir_all(entry.path());
    }
    let staging = &Staging::new(root.scratch.join("staging"))?;
    let reader = Reader::of(account, root.capabilities)?;
    let reader = reader.as_ref();
    HostParts { root, reader, below, place, staging, mounted, scratches: 0, files: Vec::new() }
        .fill(&own_files)?;
    place.attach(whole(staging, &root.shared, MsFlags::empty(), mounted)?, Path::new("/alloc"))?;
    devices::mount(staging, place, reader.is_some())?;
    root.devices.iter().try_for_each(|node| devices::add(staging, place, node, account))?;
    let (of_both, own): (Vec<_>, Vec<_>) =
        root.mounts.iter().partition(|mount| shared_mounts::is_shared(mount));
    own.into_iter().try_for_each(|mount| add_volume(staging, place, mount, mounted, account))?;
    // These come last, because the machine would see whatever is mounted below them.
    for (mount, staged) in of_both.into_iter().zip(shared) {
        place.attach(staged, &Path::new("/").join(&mount.target))?;
    }
    change_root(&root.task_dir).map_err(|error| format!("cannot change the root directory: {error}"))
}

fn add_volume(
    staging: &Staging,
    place: &NewRoot,
    mount: &Mount,
    mounted: &[PathBuf],
    account: &Account,
) -> Result<(), String> {
    let Mount { source, read_only, .. } = mount;
    let flags = if *read_only { MsFlags::MS_RDONLY } else { MsFlags::empty() };
    let target = Path::new("/").join(&mount.target);
    let volume = if mount.from_plugin {
        let found = Dir::find_without_links(source);
        let found = found.map_err(|error| format!("cannot mount {}: {error}", source.display()))?;
        let (is_device, handle) = (found.metadata().file_type().is_block_device(), OwnedFd::from(found));
        if is_device {
            let permissions = if *read_only { "r" } else { "rw" }.to_owned();
            let node = DeviceNode { source: path_of(&handle), target, permissions };
            return devices::add(staging, place, &node, account);
        }
        restricted(staging.bind(&path_of(&handle), MsFlags::MS_REC | flags)?, source, flags, mounted)?
    } else {
        whole(staging, source, flags, mounted)?
    };
    let volume = if mount.propagation == "host-to-task" { volume } else { volume.apart()? };
    place.attach(volume, &target)
}

/// Changes the owner of the task's directories without following symlinks.
fn hand_over(root: &OwnRoot, account: &Account) -> Result<(), String> {
    let Some(user) = account.user() else { return Ok(()) };
    let give = |parent: &Path, name: &str| -> std::io::Result<()> {
        Dir::open_trusted(parent)?.find(name)?.set_owner(Some(user.uid.as_raw()), Some(user.gid.as_raw()))
    };
    let own = ["local", "private", "secrets"].iter().try_for_each(|name| give(&root.task_dir, name));
    own.and_then(|()| give(&root.shared, "."))
        .map_err(|error| format!("cannot give the task's directories to {:?}: {error}", user.name))
}

/// A path of the machine with the mounts below it, each with `flags`. `mounted` holds the machine's mount points.
fn whole(staging: &Staging, source: &Path, flags: MsFlags, mounted: &[PathBuf]) -> Result<Staged, String> {
    let source =
        source.canonicalize().map_err(|error| format!("cannot mount {}: {error}", source.display()))?;
    restricted(staging.bind(&source, MsFlags::MS_REC | flags)?, &source, flags, mounted)
}

/// Gives `flags` to the mounts that have come along from below `source`.
fn restricted(staged: Staged, source: &Path, flags: MsFlags, mounted: &[PathBuf]) -> Result<Staged, String> {
    for inner in mounted.iter().filter(|at| *at != source).filter_map(|at| at.strip_prefix(source).ok()) {
        match restrict(&staged.path().join(inner), flags) {
            // Another mount hides it, so the task does not reach it either.
            Err(Errno::EINVAL | Errno::ENOENT) => {}
            other => other.map_err(|error| cannot_make(&source.join(inner), &error))?,
        }
    }
    Ok(staged)
}

fn change_root(dir: &Path) -> nix::Result<()> {
    let old_root = nix::fcntl::open("/", OFlag::O_PATH | OFlag::O_CLOEXEC, Mode::empty())?;
    nix::unistd::chdir(dir)?;
    match pivot_root(".", ".") {
        Ok(()) => {
            // Unmounting below a mount that is still shared would unmount on the machine too.
            nix::unistd::fchdir(&old_root)?;
            shared_mounts::make_slave(".".as_ref(), MsFlags::MS_REC)?;
            umount2(".", MntFlags::MNT_DETACH)?;
        }
        Err(_) => {
            // `pivot_root` does not work on the initial rootfs, so mount over it instead.
            let no_text: Option<&str> = None;
            mount(Some("."), "/", no_text, MsFlags::MS_MOVE, no_text)?;
            chroot(".")?;
        }
    }
    nix::unistd::chdir("/")
}

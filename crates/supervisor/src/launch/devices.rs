//! `/dev`, `/proc` and `/sys` of a task's own root directory.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use nix::mount::MsFlags;
use nix::sys::stat::{Mode, SFlag, mknod, stat};
use nix::unistd::chown;

use super::account::Account;
use super::mounts::{PLAIN, Staged, Staging, bind, bind_device, cover, fresh};
use super::new_root::NewRoot;
use crate::wire::DeviceNode;

/// Devices that every program may use.
const DEVICES: &[&str] = &["full", "null", "random", "tty", "urandom", "zero"];
const LINKS: &[(&str, &str)] = &[
    ("fd", "/proc/self/fd"),
    ("ptmx", "pts/ptmx"),
    ("stderr", "/proc/self/fd/2"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
];
/// Parts of `/proc` that change the whole machine.
const SETTINGS: &[&str] = &["bus", "fs", "irq", "sys", "sysrq-trigger"];
/// Parts of `/proc` that grow with the number of interrupts or interfaces. Only [`IPV6_SETTINGS`] has closed files.
const NOT_WALKED: &[&str] =
    &["irq", "sys/net/ipv4/conf", "sys/net/ipv4/neigh", IPV6_SETTINGS, "sys/net/ipv6/neigh"];
const IPV6_SETTINGS: &str = "sys/net/ipv6/conf";
/// The parts of `/sys` with the machine's serial numbers and its energy counters. A walk through all of `/sys` would
/// take too long for every start.
const SYS_SECRETS: &[&str] = &["devices/virtual/dmi", "devices/virtual/powercap"];

/// Call this after creating the task's namespaces, which these file systems reflect.
///
/// With `is_limited`, the closed files of `/proc` and `/sys` are covered. The kernel allows no view on either.
pub(super) fn mount(staging: &Staging, place: &NewRoot, is_limited: bool) -> Result<(), String> {
    let (proc, sys) = (proc(staging)?, sys(staging)?);
    if is_limited {
        cover_closed(proc.path())?;
        // A secret that is not set cannot be read, and needs no mount.
        let interfaces = fs::read_dir(proc.path().join(IPV6_SETTINGS)).into_iter().flatten().flatten();
        let secrets = interfaces.map(|interface| interface.path().join("stable_secret"));
        secrets.filter(|path| fs::read(path).is_ok()).try_for_each(|path| cover_unless_gone(&path))?;
        SYS_SECRETS.iter().try_for_each(|dir| cover_closed(&sys.path().join(dir)))?;
        // Its thousands of files are all closed.
        cover(&sys.path().join("kernel/slab"))?;
    }
    place.attach(proc, Path::new("/proc"))?;
    place.attach(sys, Path::new("/sys"))?;
    place.attach(dev(staging)?, Path::new("/dev"))
}

/// Gives the task a device file of its own. Through a mount of the machine's, it could change that file's owner and mode.
pub(super) fn add(
    staging: &Staging,
    place: &NewRoot,
    node: &DeviceNode,
    account: &Account,
) -> Result<(), String> {
    let create = |at: &Path| {
        let found = stat(&node.source)?;
        let kind = SFlag::from_bits_truncate(found.st_mode) & SFlag::S_IFMT;
        if kind != SFlag::S_IFCHR && kind != SFlag::S_IFBLK {
            return Err(nix::Error::ENODEV);
        }
        let mut mode = Mode::empty();
        mode.set(Mode::S_IRUSR, node.permissions.contains('r'));
        mode.set(Mode::S_IWUSR, node.permissions.contains('w'));
        mknod(at, kind, mode, found.st_rdev)?;
        chown(at, account.user().map(|user| user.uid), None)
    };
    let cannot = |error| format!("cannot give the task the device {}: {error}", node.source.display());
    place.attach(staging.device(|at| create(at).map_err(cannot))?, &node.target)
}

/// Host-wide settings are read-only, because a task may have the capability to override file permissions.
fn proc(staging: &Staging) -> Result<Staged, String> {
    let proc = staging.fresh("proc", PLAIN, "")?;
    for path in SETTINGS.iter().map(|name| proc.path().join(name)).filter(|path| path.exists()) {
        bind(&path, &path, MsFlags::MS_RDONLY)?;
    }
    cover(&proc.path().join("kcore"))?;
    Ok(proc)
}

fn sys(staging: &Staging) -> Result<Staged, String> {
    // A container may not be allowed to mount a new sysfs.
    let of_machine = |_| staging.bind(Path::new("/sys"), MsFlags::MS_REC | MsFlags::MS_RDONLY)?.apart();
    let sys = staging.fresh("sysfs", PLAIN | MsFlags::MS_RDONLY, "").or_else(of_machine)?;
    cover(&sys.path().join("firmware"))?;
    Ok(sys)
}

/// Covers what only its owner or group may read below a directory of the kernel. The task's processes are left out.
fn cover_closed(dir: &Path) -> Result<(), String> {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        let is_process = entry.file_name().to_str().is_some_and(|name| name.parse::<u32>().is_ok());
        if is_process || NOT_WALKED.iter().any(|part| path.ends_with(part)) {
            continue;
        }
        match entry.metadata() {
            Ok(found) if matches!(found.mode() & 0o444, 0o400 | 0o440) => cover_unless_gone(&path)?,
            Ok(found) if found.is_dir() => cover_closed(&path)?,
            _ => {}
        }
    }
    Ok(())
}

/// A file of the kernel vanishes with its network interface or its module.
fn cover_unless_gone(path: &Path) -> Result<(), String> {
    cover(path).or_else(|error| if path.exists() { Err(error) } else { Ok(()) })
}

/// Allowed devices are separate mounts, so `nodev` disables only device files that the task creates.
fn dev(staging: &Staging) -> Result<Staged, String> {
    let cannot = |error: std::io::Error| format!("cannot make the task's devices: {error}");
    let dev = staging.fresh("tmpfs", MsFlags::MS_NOSUID | MsFlags::MS_NODEV, "mode=755,size=64k")?;
    for name in DEVICES {
        let at = dev.path().join(name);
        fs::write(&at, "").map_err(cannot)?;
        bind_device(&Path::new("/dev").join(name), &at, MsFlags::empty())?;
    }
    for (name, leads_to) in LINKS {
        std::os::unix::fs::symlink(leads_to, dev.path().join(name)).map_err(cannot)?;
    }
    for (name, kind, flags, options) in [
        ("pts", "devpts", PLAIN - MsFlags::MS_NODEV, "newinstance,ptmxmode=0666,mode=0620,gid=5"),
        ("shm", "tmpfs", PLAIN, "mode=1777,size=64m"),
        ("mqueue", "mqueue", PLAIN, ""),
    ] {
        let at = dev.path().join(name);
        fs::create_dir(&at).map_err(cannot)?;
        fresh(kind, &at, flags, options)?;
    }
    Ok(dev)
}

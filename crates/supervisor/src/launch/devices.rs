//! `/dev`, `/proc` and `/sys` of a task's own root directory.

use std::fs;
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

/// Call this after creating the task's namespaces, which these file systems reflect.
pub(super) fn mount(staging: &Staging, place: &NewRoot) -> Result<(), String> {
    place.attach(proc(staging)?, Path::new("/proc"))?;
    place.attach(sys(staging)?, Path::new("/sys"))?;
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

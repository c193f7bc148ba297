//! Refuses the devices through which a container reads or changes the machine's disks and memory.
//!
//! Serial ports, graphics cards, `/dev/fuse` and the like need no permission.

#![expect(clippy::disallowed_methods, reason = "only paths in the machine's /dev are opened")]

use std::fs;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Component, Path};

use driver_options::docker::Device;
use nix::sys::stat::{major, minor};

use super::create_request::{ContainerError, refused};
use super::plugin_config::Settings;

/// The kernel's classes of character devices that pass commands to a disk, a processor or the memory.
const RAW_CLASSES: [&str; 9] =
    ["bsg", "mtd", "msr", "nvme", "nvme-generic", "raw", "scsi_generic", "ubi", "vc"];
/// `mem`, `kmem`, `port`, `snapshot`, `mapper/control` and `loop-control`, whose classes have harmless devices too.
const RAW_NUMBERS: [(u64, u64); 6] = [(1, 1), (1, 2), (1, 4), (10, 231), (10, 236), (10, 237)];
/// Places in `/dev` where other users make files, or that lead to those of a process.
const CHANGEABLE: [&str; 6] = ["shm", "mqueue", "fd", "stdin", "stdout", "stderr"];

pub(super) fn admit(devices: &[Device], settings: &Settings) -> Result<(), ContainerError> {
    for device in devices.iter().filter(|_| !settings.allow_privileged) {
        if let Some(why) = objection(Path::new(&device.host_path)) {
            return refused(format!(
                "the device {:?} {why}, so it needs allow_privileged = true in the node's plugin \"docker\" block",
                device.host_path
            ));
        }
    }
    Ok(())
}

fn objection(path: &Path) -> Option<&'static str> {
    if !is_fixed_in_dev(path) {
        return Some("is not one of /dev");
    }
    match fs::canonicalize(path) {
        Err(_) => Some("is unknown to the agent"),
        Ok(real) if !is_fixed_in_dev(&real) => Some("is not one of /dev"),
        Ok(real) => is_raw(&real).then_some("reaches the machine's disks or memory"),
    }
}

fn is_fixed_in_dev(path: &Path) -> bool {
    path.strip_prefix("/dev").is_ok_and(|inner| {
        inner.components().all(|part| matches!(part, Component::Normal(_)))
            && !CHANGEABLE.iter().any(|name| inner.starts_with(name))
    })
}

/// For a directory the engine passes on every device below it, also those behind links.
fn is_raw(path: &Path) -> bool {
    if path.symlink_metadata().is_ok_and(|found| found.is_dir()) {
        return fs::read_dir(path)
            .map_or(true, |entries| entries.flatten().any(|entry| is_raw(&entry.path())));
    }
    let Ok(found) = fs::metadata(path) else { return false };
    let number = (major(found.rdev()), minor(found.rdev()));
    let has_raw_class = || {
        let class = fs::read_link(format!("/sys/dev/char/{}:{}/subsystem", number.0, number.1));
        class.is_ok_and(|class| RAW_CLASSES.iter().any(|name| class.ends_with(name)))
    };
    found.file_type().is_block_device()
        || (found.file_type().is_char_device() && (RAW_NUMBERS.contains(&number) || has_raw_class()))
}

#[cfg(test)]
mod tests {
    use nix::sys::stat::{Mode, SFlag, makedev, mknod};

    use super::*;

    #[test]
    fn a_device_must_be_one_of_dev() {
        let admitted = |path: &str, allow_privileged| {
            let device =
                Device { host_path: path.into(), container_path: "/x".into(), permissions: "rwm".into() };
            admit(&[device], &Settings { allow_privileged, ..Settings::default() }).is_ok()
        };
        assert!(admitted("/dev/null", false));
        for path in ["/tmp", "/dev/../tmp", "/dev/shm", "/dev/fd/0", "/dev/absent", "null"] {
            assert!(!admitted(path, false) && admitted(path, true), "{path}");
        }
    }

    #[test]
    fn disks_and_memory_need_allow_privileged() {
        if !require::require("root", nix::unistd::geteuid().is_root()) {
            return;
        }
        let dir = tempfile::tempdir().unwrap();
        let made = |name: &str, kind, major, minor| {
            let path = dir.path().join(name);
            mknod(&path, kind, Mode::empty(), makedev(major, minor)).unwrap();
            is_raw(&path)
        };
        assert!(!made("zero", SFlag::S_IFCHR, 1, 5) && !made("fuse", SFlag::S_IFCHR, 10, 229));
        assert!(!is_raw(dir.path()));
        assert!(made("disk", SFlag::S_IFBLK, 8, 0) && made("mem", SFlag::S_IFCHR, 1, 1));
        assert!(is_raw(dir.path()));
    }
}

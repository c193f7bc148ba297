//! Finds and unmounts the mounts below a directory, which is required before removing it. The agent leaves task mounts
//! in place when it exits, because the next agent expects them.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

use nix::mount::{MntFlags, umount2};
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};

/// Follows a link. Before Linux 5.8, it misses a bind mount within one file system.
pub fn is_mount_point(dir: &Path) -> bool {
    let mount = |dir: &Path| {
        let found = statx(CWD, dir, AtFlags::empty(), StatxFlags::MNT_ID).ok()?;
        Some((found.stx_mnt_id, found.stx_dev_major, found.stx_dev_minor))
    };
    mount(dir).zip(mount(&dir.join(".."))).is_some_and(|(own, of_parent)| own != of_parent)
}

/// This process's mount points, in mount order.
pub fn points() -> Vec<PathBuf> {
    let mounts = std::fs::read("/proc/self/mounts").unwrap_or_default();
    let lines = mounts.split(|byte| *byte == b'\n');
    lines.filter_map(|line| Some(unescaped(line.split(|byte| *byte == b' ').nth(1)?))).collect()
}

pub(crate) fn at_or_below(path: &Path) -> Vec<PathBuf> {
    points().into_iter().filter(|place| place.starts_with(path)).collect()
}

/// True if the mount on which a path lies passes new mounts on to its peers. The path must have no link.
pub(crate) fn is_shared(path: &Path) -> bool {
    let mounts = std::fs::read("/proc/self/mountinfo").unwrap_or_default();
    let read = |line: &[u8]| {
        let mut fields = line.split(|byte| *byte == b' ').skip(4);
        let place = unescaped(fields.next()?);
        let is_shared = fields.take_while(|field| *field != b"-").any(|field| field.starts_with(b"shared:"));
        path.starts_with(&place).then(|| (place.iter().count(), is_shared))
    };
    let above = mounts.split(|byte| *byte == b'\n').filter_map(read);
    above.max_by_key(|(depth, _)| *depth).is_some_and(|(_, is_shared)| is_shared)
}

/// Unmounts everything below `dir`. Returns false if a mount is left. It may be a volume with a user's data, so the
/// directory must then not be removed.
pub fn detach_below(dir: &Path) -> bool {
    let Ok(dir) = dir.canonicalize() else { return true };
    let below = || at_or_below(&dir).into_iter().filter(|place| *place != dir);
    // Reverse order, because later mounts may be nested in earlier ones.
    for place in below().rev() {
        let _ = umount2(&place, MntFlags::MNT_DETACH | MntFlags::UMOUNT_NOFOLLOW);
    }
    below().next().is_none()
}

/// Decodes the kernel's octal escapes in a mount path.
fn unescaped(text: &[u8]) -> PathBuf {
    let (mut path, mut rest) = (Vec::with_capacity(text.len()), text);
    while let Some((&byte, tail)) = rest.split_first() {
        let digits =
            tail.get(..3).filter(|_| byte == b'\\').and_then(|digits| std::str::from_utf8(digits).ok());
        match digits.and_then(|digits| u8::from_str_radix(digits, 8).ok()) {
            Some(escaped) => {
                path.push(escaped);
                rest = &tail[3..];
            }
            None => {
                path.push(byte);
                rest = tail;
            }
        }
    }
    PathBuf::from(OsString::from_vec(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_read_as_the_kernel_writes_them() {
        assert_eq!(unescaped(br"/tmp/a\040b\134c"), Path::new(r"/tmp/a b\c"));
        assert_eq!(unescaped(br"/tmp/\9"), Path::new(r"/tmp/\9"));
    }

    #[test]
    fn nothing_stays_mounted_below_a_directory() {
        if !require::require("root", nix::unistd::geteuid().is_root()) {
            return;
        }
        let dir = tempfile::tempdir().unwrap();
        let place = dir.path().join("a place");
        std::fs::create_dir(&place).unwrap();
        let flags = nix::mount::MsFlags::empty();
        let mounted = nix::mount::mount(Some("tmpfs"), &place, Some("tmpfs"), flags, None::<&str>);
        if !require::require("the right to mount", mounted.is_ok()) {
            return;
        }
        detach_below(dir.path());
        dir.close().unwrap();
    }
}

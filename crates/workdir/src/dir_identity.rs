//! Tells a directory from every other, also from one that was made anew at its path.
//!
//! A marker file cannot do that: a database refuses a directory that has one, and an application may remove it. The
//! number of the device cannot either, because a boot may change it.

use std::io;
use std::path::Path;

use rustix::fs::{AtFlags, CWD, StatxFlags, statfs, statx};
use serde::{Deserialize, Serialize};

/// The type of FUSE's file systems, many of which number their inodes anew at each mount.
const FUSE: u64 = 0x6573_5546;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirIdentity {
    inode: Option<u64>,
    /// Seconds and nanoseconds since 1970. A file system gives the inode of a removed directory to the next one.
    birth: Option<(i64, u32)>,
}

impl DirIdentity {
    /// Follows links. This blocks while the disk hangs.
    pub fn of(path: &Path) -> io::Result<DirIdentity> {
        let found = statx(CWD, path, AtFlags::empty(), StatxFlags::INO | StatxFlags::BTIME)?;
        let has_birth = found.stx_mask & StatxFlags::BTIME.bits() != 0;
        let is_fuse = u64::try_from(i128::from(statfs(path)?.f_type)) == Ok(FUSE);
        Ok(DirIdentity {
            inode: (!is_fuse).then_some(found.stx_ino),
            birth: has_birth.then_some((found.stx_btime.tv_sec, found.stx_btime.tv_nsec)),
        })
    }

    /// A newer kernel may know a time of birth that the last one did not.
    pub fn matches(&self, other: &DirIdentity) -> bool {
        self.inode == other.inode && self.birth.zip(other.birth).is_none_or(|(own, other)| own == other)
    }
}

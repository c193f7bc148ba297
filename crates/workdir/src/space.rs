//! Says when a disk is running out of space or inodes.

use std::path::Path;

use nix::sys::statvfs::statvfs;

const FULL_PERCENT: u64 = 99;
const WARNING_PERCENT: u64 = 90;
/// A warning ends only below this, so that a disk near the limit does not flap.
const RELIEF_PERCENT: u64 = 88;

/// A sentence without its period. It has no exact figure, because each new text is a write on the servers.
/// `None` also if the disk does not say how full it is. This blocks while the disk hangs.
pub fn shortage(dir: &Path, has_warned: bool) -> Option<String> {
    let disk = statvfs(dir).ok()?;
    let limit = if has_warned { RELIEF_PERCENT } else { WARNING_PERCENT };
    // As in `df`, what only root may use does not count. A file system without a limit reports a total of 0.
    let exceeds = |limit: u64, total: u64, free: u64, available: u64| {
        let used = u128::from(total.saturating_sub(free));
        used * 100 > (used + u128::from(available)) * u128::from(limit)
    };
    [(FULL_PERCENT, "almost none"), (limit, "a tenth or less")].into_iter().find_map(|(limit, rest)| {
        let lacking = if exceeds(limit, disk.blocks(), disk.blocks_free(), disk.blocks_available()) {
            "space"
        } else if exceeds(limit, disk.files(), disk.files_free(), disk.files_available()) {
            "inodes"
        } else {
            return None;
        };
        Some(format!("The disk of {} has {rest} of its {lacking} left", dir.display()))
    })
}

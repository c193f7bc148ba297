//! Says when a disk is running out of space or inodes.

use std::path::Path;

use nix::sys::statvfs::statvfs;

const WARNING_PERCENT: u64 = 90;
/// A warning ends only below this, so that a disk near the limit does not flap.
const RELIEF_PERCENT: u64 = 88;

/// A sentence without its period. It has no exact figure, because each new text is a write on the servers.
/// `None` also if the disk does not say how full it is. This blocks while the disk hangs.
pub fn shortage(dir: &Path, has_warned: bool) -> Option<String> {
    let disk = statvfs(dir).ok()?;
    let limit = if has_warned { RELIEF_PERCENT } else { WARNING_PERCENT };
    // As in `df`, what only root may use does not count. A file system without a limit reports a total of 0.
    let is_short = |total: u64, free: u64, available: u64| {
        let used = u128::from(total.saturating_sub(free));
        used * 100 > (used + u128::from(available)) * u128::from(limit)
    };
    let lacking = if is_short(disk.blocks(), disk.blocks_free(), disk.blocks_available()) {
        "space"
    } else if is_short(disk.files(), disk.files_free(), disk.files_available()) {
        "inodes"
    } else {
        return None;
    };
    Some(format!("The disk of {} has a tenth or less of its {lacking} left", dir.display()))
}

//! How much memory a process may use.

use std::fs;
use std::path::Path;

/// cgroups v1 reports "unlimited" as a number above this.
const NO_LIMIT_BYTES: u64 = 1 << 60;

/// The memory of the machine, or the limit of this process's control groups if that is less, in bytes.
pub fn own_memory() -> u64 {
    let read = |path| fs::read_to_string(path).unwrap_or_default();
    // The first line is `MemTotal`. Without `/proc`, assume a small machine.
    let kib = read("/proc/meminfo").split_whitespace().nth(1).and_then(|kib| kib.parse::<u64>().ok());
    let limit = least_memory_limit(Path::new("/sys/fs/cgroup"), &read("/proc/self/cgroup"));
    kib.map_or(2 << 30, |kib| kib << 10).min(limit.unwrap_or(u64::MAX))
}

/// The least limit in bytes of `groups`, which has the form of `/proc/self/cgroup`, and of the groups above them.
///
/// On v1, a container sees its host path but has its own cgroup mounted at the root. Walking the path's ancestors
/// covers that case last.
pub fn least_memory_limit(mountpoint: &Path, groups: &str) -> Option<u64> {
    let of_hierarchy = |line: &str| {
        let mut fields = line.splitn(3, ':').skip(1);
        let (controllers, path) = (fields.next()?, fields.next()?.trim_start_matches('/'));
        let (root, file) = match controllers {
            "" => (mountpoint.to_owned(), "memory.max"),
            _ if controllers.split(',').any(|name| name == "memory") => {
                (mountpoint.join("memory"), "memory.limit_in_bytes")
            }
            _ => return None,
        };
        let limit = |group| fs::read_to_string(root.join(group).join(file)).ok()?.trim().parse::<u64>().ok();
        Path::new(path).ancestors().filter_map(limit).min()
    };
    groups.lines().filter_map(of_hierarchy).filter(|limit| *limit < NO_LIMIT_BYTES).min()
}

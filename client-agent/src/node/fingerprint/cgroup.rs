//! Detects the cgroup version and the limits that control groups put on all tasks together.

use std::fs;
use std::path::Path;

use nix::sched::{CpuSet, sched_getaffinity};
use nix::unistd::{AccessFlags, Pid, access};
use runtime::machine::least_memory_limit;

use super::{Attributes, put};

const MOUNTPOINT: &str = "/sys/fs/cgroup";
/// The top of both kinds of hierarchy, as `/proc/self/cgroup` would name it.
const TOP: &str = "0::/\n1:memory:/";

/// Sets the cgroup mode: `v1`, `v2` or `hybrid`.
pub(super) fn fingerprint(attributes: &mut Attributes) {
    let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    let mode = mode(&mounts);
    if !mode.is_empty() {
        put(attributes, "unique.cgroup.mountpoint", MOUNTPOINT);
        put(attributes, "unique.cgroup.version", mode);
        // Nomad's attribute, in which a hybrid host counts as version 1.
        put(attributes, "os.cgroups.version", if mode == "v2" { 2 } else { 1 });
    }
}

fn mode(mounts: &str) -> &'static str {
    let kinds: Vec<(&str, &str)> = mounts
        .lines()
        .filter_map(|line| {
            let mut fields = line.split(' ').skip(1);
            Some((fields.next()?, fields.next()?))
        })
        .filter(|(at, _)| Path::new(at).starts_with(MOUNTPOINT))
        .collect();
    let v1 = kinds.iter().any(|(_, kind)| *kind == "cgroup");
    let v2 = kinds.iter().any(|(_, kind)| *kind == "cgroup2");
    match (v1, v2) {
        (true, true) => "hybrid",
        (true, false) => "v1",
        (false, true) => "v2",
        (false, false) => "",
    }
}

/// True if tasks get control groups of their own, at the top of the hierarchy. The limits of the agent's group, such as
/// those of its systemd unit, then do not bind them.
fn tasks_leave() -> bool {
    [MOUNTPOINT, "/sys/fs/cgroup/memory"]
        .iter()
        .any(|top| access(&Path::new(top).join("cgroup.procs"), AccessFlags::W_OK).is_ok())
}

/// The least memory limit of the control groups that tasks are in, bytes; `None` when there is none.
pub(super) fn memory_limit() -> Option<u64> {
    let own = || fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    least_memory_limit(Path::new(MOUNTPOINT), &if tasks_leave() { TOP.to_owned() } else { own() })
}

/// The numbers of the cores that the agent may run on, at least one.
pub(super) fn allowed_cores() -> Option<Vec<usize>> {
    let allowed = sched_getaffinity(Pid::from_raw(0)).ok()?;
    let cores: Vec<usize> = (0..CpuSet::count()).filter(|core| allowed.is_set(*core) == Ok(true)).collect();
    (!cores.is_empty()).then_some(cores)
}

/// How many cores tasks can use, at least one.
pub(super) fn cores() -> usize {
    match allowed_cores() {
        Some(allowed) if tasks_leave() => {
            allowed.len().min(quota(Path::new(MOUNTPOINT)).unwrap_or(usize::MAX)).max(1)
        }
        _ => std::thread::available_parallelism().map_or(1, usize::from),
    }
}

/// The whole cores that the top of the hierarchy may use, which is limited in a container.
fn quota(mountpoint: &Path) -> Option<usize> {
    let read = |name| fs::read_to_string(mountpoint.join(name)).ok();
    let text =
        read("cpu.max").or_else(|| Some(read("cpu/cpu.cfs_quota_us")? + &read("cpu/cpu.cfs_period_us")?))?;
    let mut numbers = text.split_whitespace().map(|word| word.parse::<usize>().ok());
    numbers.next()??.checked_div(numbers.next()??)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cgroup_mode_is_detected() {
        let v1 = "cgroup /sys/fs/cgroup/cpu cgroup rw 0 0\n";
        let v2 = "cgroup2 /sys/fs/cgroup cgroup2 rw 0 0\n";
        assert_eq!(mode(v1), "v1");
        assert_eq!(mode(v2), "v2");
        assert_eq!(mode(&format!("{v1}cgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0\n")), "hybrid");
        assert_eq!(mode("proc /proc proc rw 0 0\n"), "");
    }

    #[test]
    fn limits_of_containers_and_of_groups_above_count() {
        let dir = tempfile::tempdir().unwrap();
        for (file, limit) in [
            ("memory/memory.limit_in_bytes", "512\n"),
            ("a/memory.max", "256\n"),
            ("a/b/memory.max", "max\n"),
        ] {
            let file = dir.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, limit).unwrap();
        }
        assert_eq!(least_memory_limit(dir.path(), "3:cpu:/a\n4:memory:/docker/1f2e\n"), Some(512));
        assert_eq!(least_memory_limit(dir.path(), "0::/a/b\n"), Some(256));
        assert_eq!(least_memory_limit(dir.path(), "0::/other\n"), None);
        assert_eq!(least_memory_limit(dir.path(), TOP), Some(512), "a unit's limit does not count");
        for (text, cores) in [("max 100000\n", None), ("250000 100000\n", Some(2))] {
            fs::write(dir.path().join("cpu.max"), text).unwrap();
            assert_eq!(quota(dir.path()), cores);
        }
    }
}

//! Finds the cgroup that limits a container's memory.

use std::path::PathBuf;

use supervisor::cgroups::Cgroups;

/// Empty if the process has ended, or the agent does not see the machine's processes.
#[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
pub(super) fn of(container: &str, pid: i32) -> Cgroups {
    let listed = std::fs::read_to_string(format!("/proc/{pid}/cgroup")).unwrap_or_default();
    Cgroups(listed.lines().filter_map(|line| directory(line, container)).collect())
}

fn directory(line: &str, container: &str) -> Option<PathBuf> {
    let (controller, path) = line.split_once(':')?.1.split_once(':')?;
    // The process may have moved to a group below the container's.
    let (above, rest) = path.split_once(container).filter(|_| matches!(controller, "" | "memory"))?;
    Some(format!("/sys/fs/cgroup/{controller}{above}{container}{}", rest.split('/').next()?).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_versions_are_found_and_no_group_of_another() {
        for (line, expected) in [
            ("4:memory:/docker/c0ffee", Some("/sys/fs/cgroup/memory/docker/c0ffee")),
            ("0::/a.slice/docker-c0ffee.scope/init", Some("/sys/fs/cgroup/a.slice/docker-c0ffee.scope")),
            ("3:cpu:/docker/c0ffee", None),
            ("0::/user.slice", None),
        ] {
            assert_eq!(directory(line, "c0ffee"), expected.map(PathBuf::from));
        }
    }
}

//! Checks that the layers above `workdir` open files by path only where that has been reviewed.

use std::collections::BTreeSet;
use std::fs;

use regex::Regex;

use super::files::{root, sources};

const CRATES: [&str; 3] = ["client-agent", "crates/drivers", "crates/supervisor"];
/// Functions that must stay on the list of bans.
const BANNED: [&str; 5] = [
    "std::fs::read",
    "std::fs::write",
    "std::fs::File::open",
    "tokio::fs::write",
    "workdir::Dir::open_trusted",
];
/// The files that may lift the ban. None of them opens a path that a task can change.
const BY_PATH: &[&str] = &[
    "client-agent/src/agent/end_tasks.rs",
    "client-agent/src/agent/lock.rs",
    "client-agent/src/agent/signals.rs",
    "client-agent/src/agent/start.rs",
    "client-agent/src/api/stats/host.rs",
    "client-agent/src/api/stats/processes.rs",
    "client-agent/src/node/devices/files.rs",
    "client-agent/src/node/disk_probe.rs",
    "client-agent/src/node/fingerprint.rs",
    "client-agent/src/node/identity.rs",
    "client-agent/src/node/listeners.rs",
    "client-agent/src/node/marks.rs",
    "client-agent/src/node/firmware.rs",
    "client-agent/src/node/plugin_program.rs",
    "client-agent/src/node/store/database.rs",
    "client-agent/src/node/volumes.rs",
    "client-agent/src/task/api/port.rs",
    "client-agent/src/task/hook/artifacts.rs",
    "client-agent/src/task/hook/volumes.rs",
    "client-agent/src/task/oom.rs",
    "client-agent/src/task/templates/data.rs",
    "crates/drivers/src/cni/configuration.rs",
    "crates/drivers/src/cni/footprint.rs",
    "crates/drivers/src/cni/forwarding.rs",
    "crates/drivers/src/cni/namespace.rs",
    "crates/drivers/src/cni/plugin.rs",
    "crates/drivers/src/dns.rs",
    "crates/drivers/src/docker.rs",
    "crates/drivers/src/docker/cgroups.rs",
    "crates/drivers/src/docker/data_dirs.rs",
    "crates/drivers/src/docker/devices.rs",
    "crates/drivers/src/docker/hosts.rs",
    "crates/drivers/src/docker/image_volumes.rs",
    "crates/drivers/src/docker/log_copy/gap.rs",
    "crates/drivers/src/docker/log_copy/replaced.rs",
    "crates/drivers/src/docker/mount_probe.rs",
    "crates/drivers/src/docker/registry_auth.rs",
    "crates/drivers/src/docker/seccomp.rs",
    "crates/drivers/src/docker/selinux.rs",
    "crates/drivers/src/exec/chroot.rs",
    "crates/drivers/src/exec_process.rs",
    "crates/drivers/src/installed.rs",
    "crates/drivers/src/name_files.rs",
    "crates/drivers/src/network/probe/namespace.rs",
    "crates/drivers/src/network/upkeep.rs",
    "crates/drivers/src/raw_exec.rs",
    "crates/drivers/src/supervised/cgroup_hierarchies.rs",
    "crates/drivers/src/supervised/exec_in_task.rs",
    "crates/drivers/src/supervised/handle.rs",
    "crates/drivers/src/task_parent.rs",
    "crates/supervisor/src/cgroups.rs",
    "crates/supervisor/src/cores.rs",
    "crates/supervisor/src/files.rs",
    "crates/supervisor/src/launch.rs",
    "crates/supervisor/src/lib.rs",
    "crates/supervisor/src/process.rs",
    "crates/supervisor/src/serve.rs",
    "crates/supervisor/src/start.rs",
    "crates/supervisor/src/start/direct.rs",
    "crates/supervisor/src/wire.rs",
];

#[test]
fn clippy_bans_paths_above_workdir() {
    for member in CRATES {
        let bans = fs::read_to_string(root().join(member).join("clippy.toml")).unwrap();
        for banned in BANNED {
            assert!(bans.contains(&format!("\"{banned}\"")), "{member} no longer bans {banned}");
        }
    }
}

#[test]
fn only_the_listed_files_lift_the_ban() {
    let for_tests = Regex::new(r"cfg_attr\(\s*test,\s*allow\(\s*clippy::disallowed_methods").unwrap();
    let lifts = |path: &std::path::PathBuf| {
        CRATES.iter().any(|member| path.starts_with(root().join(member).join("src")))
            && for_tests.replace(&fs::read_to_string(path).unwrap(), "").contains("clippy::disallowed")
    };
    let found: BTreeSet<_> = sources().into_iter().filter(lifts).collect();
    let listed: BTreeSet<_> = BY_PATH.iter().map(|path| root().join(path)).collect();
    let different: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(different.is_empty(), "{different:#?}");
}

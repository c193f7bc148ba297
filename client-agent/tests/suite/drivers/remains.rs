//! Counts what allocations have left on this machine: processes, mounts, control groups, containers, files.

use std::fs;
use std::process::Command;

use model::AllocId;

use crate::agent::{Home, podman_socket};
use crate::until_none;

/// A set of terminal allocations to check for leaks.
pub(super) struct Remains<'a> {
    home: &'a Home,
    ids: Vec<String>,
}

impl<'a> Remains<'a> {
    pub(super) fn of(home: &'a Home, ids: &[AllocId]) -> Self {
        Remains { home, ids: ids.iter().map(ToString::to_string).collect() }
    }

    /// Waits until nothing of them is left.
    pub(super) async fn until_none(&self) {
        until_none("left of the allocations", || self.list()).await;
    }

    /// Waits until nothing of them runs, though their files are still there.
    pub(super) async fn until_idle(&self) {
        until_none("still there of allocations that have ended", || self.still_there()).await;
    }

    /// Lists leftovers other than files.
    pub(super) fn still_there(&self) -> Vec<String> {
        [self.processes(), self.groups(), self.containers()].concat()
    }

    fn names(&self, text: &str) -> bool {
        self.ids.iter().any(|id| text.contains(id))
    }

    fn list(&self) -> Vec<String> {
        let mounts = fs::read_to_string("/proc/self/mounts").unwrap();
        let mounts = mounts.lines().filter(|line| self.names(line)).map(str::to_owned);
        let files = fs::read_dir(self.home.allocs()).into_iter().flatten().flatten();
        let files = files.map(|entry| entry.path().display().to_string()).filter(|path| self.names(path));
        mounts.chain(files).chain(self.processes()).chain(self.groups()).chain(self.containers()).collect()
    }

    /// By command line and environment, so that no session or parent hides one.
    fn processes(&self) -> Vec<String> {
        let processes = fs::read_dir("/proc").unwrap().flatten();
        let lines = processes.filter_map(|entry| {
            let read = |file: &str| fs::read(entry.path().join(file)).unwrap_or_default();
            let text = [read("cmdline"), read("environ")].concat();
            let text = String::from_utf8_lossy(&text).into_owned();
            self.names(&text).then(|| format!("{}: {}", entry.path().display(), text.replace('\0', " ")))
        });
        lines.collect()
    }

    fn groups(&self) -> Vec<String> {
        let root = std::path::Path::new("/sys/fs/cgroup");
        let hierarchies = fs::read_dir(root).into_iter().flatten().flatten().map(|entry| entry.path());
        let parents = hierarchies.chain([root.to_owned()]).map(|hierarchy| hierarchy.join("nomad.slice"));
        let groups = parents.filter_map(|parent| fs::read_dir(parent).ok()).flatten().flatten();
        groups.map(|entry| entry.path().display().to_string()).filter(|path| self.names(path)).collect()
    }

    fn containers(&self) -> Vec<String> {
        let list = |host: Option<String>| {
            let mut command = Command::new("docker");
            command.envs(host.map(|host| ("DOCKER_HOST", host))).args([
                "ps",
                "--all",
                "--format",
                "{{.Names}}",
            ]);
            command
                .output()
                .map(|output| String::from_utf8_lossy(&output.stdout).into_owned())
                .unwrap_or_default()
        };
        let names: String = [None].into_iter().chain(podman_socket().map(Some)).map(list).collect();
        names.lines().filter(|name| self.names(name)).map(str::to_owned).collect()
    }
}

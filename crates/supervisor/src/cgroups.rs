//! One task's cgroups: limits, processes and usage.
//!
//! v2 has one directory, v1 has one per controller. The code does not distinguish them: it writes a setting to every
//! directory that has the file.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};

/// How long the processes of a group may take to end once they are killed.
const END_TIMEOUT: Duration = Duration::from_secs(5);
/// Poll interval while waiting for a cgroup to empty.
const END_PAUSE: Duration = Duration::from_millis(1);
/// The kernel's smallest and largest share of version 1, and the largest weight of version 2.
const SHARES: std::ops::RangeInclusive<u64> = 2..=262_144;
const WEIGHT_MAX: u64 = 10_000;

/// A task's cgroup directories; empty if the agent cannot create any.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cgroups(pub Vec<PathBuf>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Limits {
    /// Hard memory limit; 0 for none.
    pub memory_bytes: u64,
    /// Memory protected under pressure; 0 for none.
    pub memory_low_bytes: u64,
    /// CPU weight, MHz; 0 for the default.
    pub cpu_shares: u64,
}

impl Limits {
    /// The cgroup files and values to write, in order.
    fn settings(&self) -> Vec<(&'static str, String)> {
        let mut settings = Vec::new();
        if self.memory_bytes > 0 {
            let bytes = self.memory_bytes.to_string();
            settings.push(("memory.limit_in_bytes", bytes.clone()));
            settings.push(("memory.max", bytes));
            // Disable swap, or a task over its limit would slow the host down instead of being killed.
            settings.push(("memory.swap.max", "0".to_owned()));
        }
        if self.memory_low_bytes > 0 {
            settings.push(("memory.soft_limit_in_bytes", self.memory_low_bytes.to_string()));
            settings.push(("memory.low", self.memory_low_bytes.to_string()));
        }
        if self.cpu_shares > 0 {
            let shares = self.cpu_shares.clamp(*SHARES.start(), *SHARES.end());
            settings.push(("cpu.shares", shares.to_string()));
            settings.push(("cpu.weight", cpu_weight(shares).to_string()));
        }
        if self.memory_bytes > 0 {
            // Version 1 has no limit for swap alone. Some kernels refuse the second setting, so it comes last.
            settings.push(("memory.swappiness", "0".to_owned()));
            settings.push(("memory.memsw.limit_in_bytes", self.memory_bytes.to_string()));
        }
        settings
    }
}

/// The weight in version 2 of a task with so many MHz.
pub fn cpu_weight(shares: u64) -> u64 {
    let shares = shares.clamp(*SHARES.start(), *SHARES.end());
    1 + (shares - SHARES.start()) * (WEIGHT_MAX - 1) / (SHARES.end() - SHARES.start())
}

impl Cgroups {
    /// Creates empty cgroups with these limits.
    pub fn make(&self, limits: &Limits) -> io::Result<()> {
        for dir in &self.0 {
            match fs::create_dir(dir) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                made => made?,
            }
        }
        limits.settings().iter().try_for_each(|(file, value)| self.set(file, value))
    }

    /// Writes a setting wherever there is a file for it.
    pub fn set(&self, file: &str, value: &str) -> io::Result<()> {
        let files = self.0.iter().map(|dir| dir.join(file)).filter(|path| path.exists());
        files.into_iter().try_for_each(|path| fs::write(path, value))
    }

    /// Reads a file from the first directory that has it.
    pub fn read(&self, file: &str) -> Option<String> {
        self.0.iter().find_map(|dir| fs::read_to_string(dir.join(file)).ok())
    }

    /// A number out of a file of lines such as `oom_kill 1`.
    pub fn number(&self, file: &str, key: &str) -> Option<u64> {
        let number =
            |text: &String| text.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok());
        self.0.iter().find_map(|dir| number(&fs::read_to_string(dir.join(file)).ok()?))
    }

    /// Moves the calling process into the cgroups.
    pub fn join(&self) -> io::Result<()> {
        self.add(Pid::from_raw(0))
    }

    /// Moves a process into the cgroups.
    pub(crate) fn add(&self, pid: Pid) -> io::Result<()> {
        self.0.iter().try_for_each(|dir| fs::write(dir.join("cgroup.procs"), pid.to_string()))
    }

    /// True if the OOM killer has killed a process in the cgroups.
    pub fn out_of_memory(&self) -> bool {
        self.oom_kills() > 0
    }

    /// How many processes the OOM killer has killed; 0 also if the cgroups are gone.
    pub fn oom_kills(&self) -> u64 {
        ["memory.events", "memory.oom_control"]
            .iter()
            .find_map(|file| self.number(file, "oom_kill "))
            .unwrap_or(0)
    }

    /// Kills all processes and removes the cgroups, if they exist.
    pub fn end(&self) {
        let deadline = Instant::now() + END_TIMEOUT;
        for dir in &self.0 {
            while fs::remove_dir(dir).is_err_and(|error| error.kind() == io::ErrorKind::ResourceBusy) {
                if Instant::now() >= deadline {
                    break;
                }
                kill_members(dir);
                std::thread::sleep(END_PAUSE);
            }
        }
    }
}

fn kill_members(dir: &Path) {
    if fs::write(dir.join("cgroup.kill"), "1").is_ok() {
        return;
    }
    let members = fs::read_to_string(dir.join("cgroup.procs")).unwrap_or_default();
    for pid in members.lines().filter_map(|line| line.parse::<i32>().ok()).filter(|pid| *pid > 0) {
        // The process may already have exited.
        let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_go_where_there_is_a_file_for_them() {
        let dir = tempfile::tempdir().unwrap();
        let group = dir.path().join("a.t");
        let groups = Cgroups(vec![group.clone()]);
        groups.make(&Limits::default()).unwrap();
        fs::write(group.join("memory.max"), "max").unwrap();
        fs::write(group.join("cpu.weight"), "100").unwrap();
        fs::write(group.join("memory.swappiness"), "60").unwrap();
        fs::write(group.join("memory.memsw.limit_in_bytes"), "-1").unwrap();
        let limits = Limits { memory_bytes: 1 << 20, memory_low_bytes: 5, cpu_shares: 1024 };
        groups.make(&limits).unwrap();
        assert_eq!(groups.read("memory.max").unwrap(), "1048576");
        assert_eq!(groups.read("cpu.weight").unwrap(), "39");
        assert_eq!(groups.read("memory.swappiness").unwrap(), "0");
        assert_eq!(groups.read("memory.memsw.limit_in_bytes").unwrap(), "1048576");
        assert_eq!(groups.read("memory.low"), None);
        fs::write(group.join("memory.events"), "oom 3\noom_kill 2\n").unwrap();
        assert!(groups.out_of_memory());
    }
}

//! Identifies processes by pid and start time, because pids are reused.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs;
use std::io;

use serde::{Deserialize, Serialize};

/// One process of this boot of the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessName {
    pub pid: i32,
    /// Start time in clock ticks since boot.
    pub start_ticks: u64,
}

/// The relevant fields of `/proc/<pid>/stat`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stat {
    pub zombie: bool,
    /// It runs, or waits for a CPU.
    pub runnable: bool,
    pub parent: i32,
    pub session: i32,
    pub start_ticks: u64,
}

impl ProcessName {
    /// The process that currently has this pid.
    pub fn of_pid(pid: i32) -> io::Result<Self> {
        Ok(ProcessName { pid, start_ticks: stat(pid)?.start_ticks })
    }

    pub fn of_self() -> io::Result<Self> {
        Self::of_pid(nix::unistd::getpid().as_raw())
    }

    /// True if this process, not just its pid, is still running.
    pub fn runs(&self) -> bool {
        stat(self.pid).is_ok_and(|stat| stat.start_ticks == self.start_ticks && !stat.zombie)
    }
}

/// When this machine was started, ns since 1970; `None` where `/proc` does not say.
pub fn boot_time_ns() -> Option<i64> {
    let stat = fs::read_to_string("/proc/stat").ok()?;
    let seconds = stat.lines().find_map(|line| line.strip_prefix("btime "))?;
    seconds.trim().parse::<i64>().ok()?.checked_mul(1_000_000_000)
}

/// Reads `/proc/<pid>/stat`.
pub fn stat(pid: i32) -> io::Result<Stat> {
    let text = fs::read_to_string(format!("/proc/{pid}/stat"))?;
    parse_stat(&text).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "unreadable /proc/<pid>/stat"))
}

fn parse_stat(text: &str) -> Option<Stat> {
    // The command name is in parentheses, and may itself hold parentheses and spaces.
    let fields: Vec<&str> = text[text.rfind(')')? + 1..].split_whitespace().collect();
    Some(Stat {
        zombie: matches!(*fields.first()?, "Z" | "X"),
        runnable: *fields.first()? == "R",
        parent: fields.get(1)?.parse().ok()?,
        session: fields.get(3)?.parse().ok()?,
        start_ticks: fields.get(19)?.parse().ok()?,
    })
}

/// Every process for which the predicate holds.
pub fn find(matches: impl Fn(&Stat) -> bool) -> Vec<ProcessName> {
    let Ok(entries) = fs::read_dir("/proc") else {
        return Vec::new();
    };
    let pids = entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    pids.filter_map(|pid| {
        let stat = stat(pid).ok()?;
        matches(&stat).then_some(ProcessName { pid, start_ticks: stat.start_ticks })
    })
    .collect()
}

/// This process's descriptors above 2. One of them was used for the listing, and is closed again.
pub(crate) fn descriptors_beyond_standard() -> Vec<i32> {
    let open = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let open = open.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    open.filter(|descriptor| *descriptor > 2).collect()
}

pub fn boot_id() -> io::Result<String> {
    Ok(fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned())
}

/// Identifies the current run of the container or host by its PID namespace and the start time of pid 1, since
/// namespace ids are reused. `None` if `/proc` hides either.
pub fn container_life() -> Option<String> {
    Some(format!("{} {}", fs::read_link("/proc/self/ns/pid").ok()?.display(), stat(1).ok()?.start_ticks))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_parses_unusual_command_names() {
        let line = "17 (a) b (c) S 4 17 9 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 4242 0 0";
        let expected = Stat { zombie: false, runnable: false, parent: 4, session: 9, start_ticks: 4242 };
        assert_eq!(parse_stat(line), Some(expected));
        assert_eq!(parse_stat("17 (a"), None);
    }

    #[test]
    fn a_process_with_another_start_time_is_another_process() {
        let this = ProcessName::of_self().unwrap();
        assert!(this.runs());
        assert!(!ProcessName { start_ticks: this.start_ticks + 1, ..this }.runs());
    }
}

//! Identifies processes by pid and start time, because pids are reused.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt};

use nix::fcntl::OFlag;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};

/// How far down the children of a process are looked for.
const GENERATIONS_MAX: usize = 16;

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

/// A child that has left the process's session is found by its parent.
pub fn kill_with_descendants(pid: i32) {
    let (mut family, mut known) = (std::collections::BTreeSet::from([pid]), 0);
    for _ in 0..GENERATIONS_MAX {
        if std::mem::replace(&mut known, family.len()) == family.len() {
            break;
        }
        let found = find(|stat| stat.session == pid || family.contains(&stat.parent));
        family.extend(found.iter().map(|process| process.pid));
    }
    // All stop first, or a reader in a pipeline could see the end of a writer that was killed before it.
    for signal in [Signal::SIGSTOP, Signal::SIGKILL] {
        for pid in &family {
            // It may already have exited.
            let _ = kill(Pid::from_raw(*pid), signal);
        }
    }
}

/// A writing end of the pipe from which a process in this container reads its standard input.
///
/// `None` unless its parent, which is the engine's, has that pipe too. The command may have opened another by now.
pub fn open_input_in_container(pid: i32, container: &str) -> Option<fs::File> {
    fs::read_to_string(format!("/proc/{pid}/cgroup")).ok().filter(|groups| groups.contains(container))?;
    let with = |flags: OFlag| fs::File::options().write(true).custom_flags(flags.bits()).clone();
    // This handle opens nothing, so a device that the command has put there comes to no harm.
    let handle = with(OFlag::O_PATH).open(format!("/proc/{pid}/fd/0")).ok()?;
    let input = handle.metadata().ok().filter(|input| input.file_type().is_fifo())?;
    let of_parent = fs::read_dir(format!("/proc/{}/fd", stat(pid).ok()?.parent)).ok()?.flatten();
    let mut of_parent = of_parent.filter_map(|entry| fs::metadata(entry.path()).ok());
    of_parent.find(|file| (file.dev(), file.ino()) == (input.dev(), input.ino()))?;
    with(OFlag::O_NONBLOCK).open(format!("/proc/self/fd/{}", handle.as_raw_fd())).ok()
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

//! The guard of an exec session: a process that keeps a command's input open until its sender has really ended it.
//!
//! The kernel closes the pipes of an agent that dies, and the command would take half of an import for all of it. So the
//! guard has a second writing end of that pipe as its standard output. Its standard input comes from the agent, where
//! [`RELEASE`] says that the input has ended in order. If that closes instead, the guard kills the command first.

use std::ffi::OsStr;
use std::io::Read;

use crate::process::{self, ProcessName};
use crate::{EXIT_DONE, EXIT_USAGE};

/// The subcommand. The command's pid and its start time follow.
pub const GUARD: &str = "guard";
pub const RELEASE: &[u8] = b"\n";

pub(crate) fn guard(pid: &OsStr, start_ticks: &OsStr) -> i32 {
    let command = || {
        Some(ProcessName {
            pid: pid.to_str()?.parse().ok()?,
            start_ticks: start_ticks.to_str()?.parse().ok()?,
        })
    };
    let Some(command) = command() else { return EXIT_USAGE };
    if std::io::stdin().read_exact(&mut [0]).is_err() && command.runs() {
        process::kill_with_descendants(command.pid);
    }
    EXIT_DONE
}

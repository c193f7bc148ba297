//! `cluster`: found a secure cluster, and add and remove its machines.

mod ca;
mod machines;
mod remove;
mod token;

use crate::console::Failure;
use crate::definition::Command;

/// `all` has the commands that set up this machine. The others only call the HTTP API.
pub(super) fn command(mut all: Vec<Command>) -> Command {
    all.extend([machines::command(), token::command(), remove::command(), ca::command()]);
    Command::group("cluster", "Set up a secure cluster, and add and remove machines", all)
}

/// The nanoseconds of a flag's positive duration; `None` if the flag is not set.
fn duration(flag: &str, text: Option<&str>) -> Result<Option<i64>, Failure> {
    let parse = |text| {
        let ns = model::go_duration::parse(text).ok().filter(|ns| *ns > 0);
        ns.ok_or_else(|| {
            Failure::new(format!("-{flag} must be a positive duration such as 30m or 720h, not {text:?}"))
        })
    };
    text.map(parse).transpose()
}

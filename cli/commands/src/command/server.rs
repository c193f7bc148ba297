//! `server`: interact with servers.

mod force_leave;
mod join;
mod members;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![members::command(), join::command(), force_leave::command()];
    Command::group("server", "Interact with servers", subcommands)
}

//! `job periodic`: interact with periodic jobs.

mod force;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![force::command()];
    Command::group("periodic", "Interact with periodic jobs", subcommands)
}

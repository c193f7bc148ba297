//! `service`: interact with registered services.

mod delete;
mod info;
mod list;

use crate::definition::Command;

const LIST_ERROR: &str = "Error listing service registrations";

const NONE: &str = "No service registrations found";

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), info::command(), delete::command()];
    Command::group("service", "Interact with registered services", subcommands)
        .usage("<subcommand> [options]")
}

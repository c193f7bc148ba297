//! `scaling`: interact with scaling policies.

mod policy;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![policy::command()];
    Command::group("scaling", "Interact with scaling policies", subcommands).usage("<subcommand> [options]")
}

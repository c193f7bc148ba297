//! `operator root keyring`: manage the root keys.

mod list;
mod remove;
mod rotate;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), rotate::command(), remove::command()];
    Command::group("keyring", "Manage the root keys", subcommands)
}

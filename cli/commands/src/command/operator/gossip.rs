//! `operator gossip`: manage gossip encryption.

mod keyring;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![keyring::command()];
    Command::group("gossip", "Manage gossip encryption", subcommands)
}

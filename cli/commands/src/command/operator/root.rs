//! `operator root`: manage the keys that encrypt variables and sign identities.

mod keyring;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![keyring::command()];
    Command::group("root", "Manage the keys that encrypt variables and sign identities", subcommands)
}

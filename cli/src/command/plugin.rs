//! `plugin`: inspect plugins.

mod status;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![status::command()];
    Command::group("plugin", "Inspect plugins", subcommands)
}

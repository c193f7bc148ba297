//! `config`: interact with agent configuration files.

mod validate;

use commands::definition::Command;

pub fn command() -> Command {
    let subcommands = vec![validate::command()];
    Command::group("config", "Interact with agent configuration files", subcommands)
}

//! `acl auth-method`: interact with authentication methods.

mod delete;
mod info;
mod list;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        info::command(),
        delete::command(),
        Command::unsupported("create"),
        Command::unsupported("update"),
    ];
    Command::group("auth-method", "Interact with authentication methods", subcommands)
}

//! `acl role`: interact with roles.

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
    Command::group("role", "Interact with roles", subcommands)
}

//! `acl token`: interact with tokens.

mod delete;
mod info;
mod list;
mod self_token;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        info::command(),
        self_token::command(),
        delete::command(),
        Command::unsupported("create"),
        Command::unsupported("update"),
    ];
    Command::group("token", "Interact with tokens", subcommands)
}

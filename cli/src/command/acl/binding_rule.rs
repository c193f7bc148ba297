//! `acl binding-rule`: interact with binding rules.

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
    Command::group("binding-rule", "Interact with binding rules", subcommands)
}

//! `acl policy`: interact with policies.

mod delete;
mod info;
mod list;
mod self_policy;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        info::command(),
        self_policy::command(),
        delete::command(),
        Command::unsupported("apply"),
    ];
    Command::group("policy", "Interact with policies", subcommands)
}

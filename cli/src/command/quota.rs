//! `quota`: interact with quotas.
//!
//! The servers do not implement this feature. These commands send their request and print the response.

mod apply;
mod delete;
mod inspect;
mod list;
mod status;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        status::command(),
        inspect::command(),
        delete::command(),
        apply::command(),
        Command::unsupported("init"),
    ];
    Command::group("quota", "Interact with quotas", subcommands)
}

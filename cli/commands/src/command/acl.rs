//! `acl`: interact with access control.

mod auth_method;
mod binding_rule;
mod bootstrap;
mod policy;
pub(super) mod request;
mod role;
mod token;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![
        bootstrap::command(),
        policy::command(),
        token::command(),
        role::command(),
        auth_method::command(),
        binding_rule::command(),
    ];
    Command::group("acl", "Interact with access control", subcommands)
}

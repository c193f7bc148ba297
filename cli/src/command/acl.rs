//! `acl`: interact with access control.
//!
//! The servers do not implement this feature. These commands send their request and print the response.

mod auth_method;
mod binding_rule;
mod bootstrap;
mod policy;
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

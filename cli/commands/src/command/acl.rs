//! `acl`: interact with access control.

mod auth_method;
mod binding_rule;
mod bootstrap;
mod policy;
pub(super) mod request;
mod role;
mod token;

use crate::definition::{AclObject, Command, Completion};

pub(super) fn command() -> Command {
    let subcommands = vec![
        bootstrap::command(),
        policy::command().completes(Completion::Acl(AclObject::Policy)),
        token::command().completes(Completion::Acl(AclObject::Token)),
        role::command().completes(Completion::Acl(AclObject::Role)),
        auth_method::command().completes(Completion::Acl(AclObject::AuthMethod)),
        binding_rule::command().completes(Completion::Acl(AclObject::BindingRule)),
    ];
    Command::group("acl", "Interact with access control", subcommands)
}

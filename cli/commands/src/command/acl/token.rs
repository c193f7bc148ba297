//! `acl token`: interact with tokens.

mod create;
mod delete;
mod info;
mod list;
mod self_token;
mod update;

use crate::definition::Command;
use crate::flags;
use api::acl::{RoleLink, Token};

const PATH: &str = "/v1/acl/token";

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        info::command(),
        self_token::command(),
        delete::command(),
        create::command(),
        update::command(),
    ];
    Command::group("token", "Interact with tokens", subcommands)
}

flags! {
    /// The flags that `create` and `update` share.
    #[derive(Debug, Default, PartialEq)]
    struct Fields {
        /// A name for people to read
        name: Option<String> = value("name"),
        /// "client" (the default) or "management"
        kind: Option<String> = named("type").value("type"),
        /// A policy of the token. May be repeated; an update replaces all policies
        policy: Vec<String> = value("name"),
        /// A role of the token, by ID. May be repeated; an update replaces all roles
        role_id: Vec<String> = value("id"),
        /// A role of the token, by name. May be repeated
        role_name: Vec<String> = value("name"),
    }
}

impl Fields {
    /// Overwrites what the flags give.
    fn apply(&self, old: Token) -> Token {
        let by_id = self.role_id.iter().map(|id| RoleLink { id: id.clone(), name: String::new() });
        let by_name = self.role_name.iter().map(|name| RoleLink { name: name.clone(), id: String::new() });
        let roles: Vec<_> = by_id.chain(by_name).collect();
        let keeps_links = self.kind.as_deref() != Some("management");
        Token {
            name: self.name.clone().unwrap_or(old.name),
            kind: self.kind.clone().unwrap_or(old.kind),
            policies: if self.policy.is_empty() && keeps_links {
                old.policies
            } else {
                self.policy.clone().into()
            },
            roles: if roles.is_empty() && keeps_links { old.roles } else { roles.into() },
            ..old
        }
    }
}

//! `acl role`: interact with roles.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::command::acl::request::required_flag;
use crate::console::Failure;
use crate::definition::Command;
use crate::flags;
use api::acl::{PolicyLink, Role};

const PATH: &str = "/v1/acl/role";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), info::command(), delete::command(), create::command(), update::command()];
    Command::group("role", "Interact with roles", subcommands)
}

flags! {
    /// The flags that `create` and `update` share.
    #[derive(Debug, Default, PartialEq)]
    struct Fields {
        /// The name of the role
        name: Option<String> = value("name"),
        /// A description of the role
        description: Option<String> = value("text"),
        /// A policy of the role. May be repeated
        policy: Vec<String> = value("name"),
    }
}

impl Fields {
    /// Overwrites what the flags give.
    fn apply(&self, mut old: Role) -> Result<Role, Failure> {
        old.policies.extend(self.policy.iter().map(|name| PolicyLink { name: name.clone() }));
        let role = Role {
            name: self.name.clone().unwrap_or(old.name),
            description: self.description.clone().unwrap_or(old.description),
            ..old
        };
        required_flag(!role.name.is_empty(), "ACL role name", "name")?;
        required_flag(!role.policies.is_empty(), "At least one policy name", "policy")?;
        Ok(role)
    }
}

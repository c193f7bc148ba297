//! `acl binding-rule`: interact with binding rules.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::command::acl::request::required_flag;
use crate::console::Failure;
use crate::definition::Command;
use crate::flags;
use api::acl::BindingRule;

const PATH: &str = "/v1/acl/binding-rule";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), info::command(), delete::command(), create::command(), update::command()];
    Command::group("binding-rule", "Interact with binding rules", subcommands)
}

flags! {
    /// The flags that `create` and `update` share.
    #[derive(Debug, Default, PartialEq)]
    struct Fields {
        /// A description of the rule
        description: Option<String> = value("text"),
        /// The auth method that the rule belongs to
        auth_method: Option<String> = value("name"),
        /// A filter over the mapped claims, such as 'dev in list.groups'. Default: every login
        selector: Option<String> = value("expression"),
        /// "role", "policy" or "management"
        bind_type: Option<String> = value("type"),
        /// The role or policy. May hold mapped claims, such as ${value.team}
        bind_name: Option<String> = value("name"),
    }
}

impl Fields {
    /// Overwrites what the flags give.
    fn apply(&self, mut old: BindingRule) -> Result<BindingRule, Failure> {
        if self.bind_type.as_deref() == Some("management") {
            old.bind_name.clear();
        }
        let rule = BindingRule {
            description: self.description.clone().unwrap_or(old.description),
            auth_method: self.auth_method.clone().unwrap_or(old.auth_method),
            selector: self.selector.clone().unwrap_or(old.selector),
            bind_type: self.bind_type.clone().unwrap_or(old.bind_type),
            bind_name: self.bind_name.clone().unwrap_or(old.bind_name),
            ..old
        };
        required_flag(!rule.auth_method.is_empty(), "ACL binding rule auth method", "auth-method")?;
        required_flag(!rule.bind_type.is_empty(), "ACL binding rule bind type", "bind-type")?;
        Ok(rule)
    }
}

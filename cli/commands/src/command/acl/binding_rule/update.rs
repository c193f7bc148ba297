//! `acl binding-rule update`: update an ACL binding rule.

use crate::args::{Format, General};
use crate::command::acl::request::{get, put, show};
use crate::command::shared::passthrough::path_to;
use crate::command::shared::usage_error;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::BindingRule;

flags! {
    #[derive(Debug)]
    struct AclBindingRuleUpdate {
        general: General,
        fields: super::Fields,
        format: Format,
        /// Keep only the rule's ID and auth method
        no_merge: bool,
        /// The rule's ID.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("update", "Update an ACL binding rule", run)
        .usage("[options] <acl_binding_rule_id>")
        .example("-bind-name=operators be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &AclBindingRuleUpdate, console: Console) -> Result<u8, Failure> {
    if args.fields == super::Fields::default() {
        return Err(usage_error(
            "acl binding-rule update",
            "Please provide at least one update for the ACL binding rule",
        ));
    }
    let path = path_to(super::PATH, &args.id);
    let old: BindingRule = get(&args.general, &path, "Error when retrieving ACL binding rule").await?;
    let rule = args.fields.apply(if args.no_merge {
        BindingRule { id: old.id, auth_method: old.auth_method, ..BindingRule::default() }
    } else {
        old
    })?;
    let rule: BindingRule = put(&args.general, &path, &rule, "Error updating ACL binding rule").await?;
    show(console, &args.format, &rule, view::binding_rule(&rule))
}

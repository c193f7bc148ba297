//! `acl binding-rule create`: create an ACL binding rule.

use crate::args::{Format, General};
use crate::command::acl::request::{put, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view::acl as view;
use api::acl::BindingRule;

flags! {
    #[derive(Debug)]
    struct AclBindingRuleCreate {
        general: General,
        fields: super::Fields,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("create", "Create an ACL binding rule", run)
        .example("-auth-method=sso -selector='dev in list.groups' -bind-type=role -bind-name=developers")
        .arity(Arity::none())
}

async fn run(args: &AclBindingRuleCreate, console: Console) -> Result<u8, Failure> {
    let rule = args.fields.apply(BindingRule::default())?;
    let rule: BindingRule = put(&args.general, super::PATH, &rule, "Error creating ACL binding rule").await?;
    show(console, &args.format, &rule, view::binding_rule(&rule))
}

//! `acl binding-rule info`: display an ACL binding rule.

use crate::args::NameFormatArgs;
use crate::command::acl::request::{get, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::BindingRule;

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL binding rule", run)
        .usage("[options] <id>")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let binding_rule: BindingRule =
        get(&args.general, &path_to(super::PATH, &args.name), "Error reading ACL binding rule").await?;
    show(console, &args.format, &binding_rule, view::binding_rule(&binding_rule))
}

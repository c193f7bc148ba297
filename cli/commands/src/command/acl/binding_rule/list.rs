//! `acl binding-rule list`: list ACL binding rules.

use crate::args::FormatArgs;
use crate::command::acl::request::{get, show};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::BindingRuleStub;

pub(super) fn command() -> Command {
    Command::new("list", "List ACL binding rules", run).example("-json").arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let all: Vec<BindingRuleStub> =
        get(&args.general, "/v1/acl/binding-rules", "Error listing ACL binding rules").await?;
    show(console, &args.format, &all, view::binding_rules(&all))
}

//! `acl binding-rule info`: display an ACL binding rule.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL binding rule", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/binding-rule", &args.name);
    ask(&args.general, &args.format, Ask::Get, &path, "Error reading ACL binding rule").await
}

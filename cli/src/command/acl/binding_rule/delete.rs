//! `acl binding-rule delete`: delete an ACL binding rule.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL binding rule", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/acl/binding-rule", &args.name);
    plainly(&args.general, Ask::Delete, &path, "Error deleting ACL binding rule").await
}

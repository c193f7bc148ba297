//! `acl binding-rule delete`: delete an ACL binding rule.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete an ACL binding rule", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/binding-rule", &args.name);
    send_plain(&args.general, Method::Delete, &path, "Error deleting ACL binding rule").await
}

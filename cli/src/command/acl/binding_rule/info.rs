//! `acl binding-rule info`: display an ACL binding rule.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display an ACL binding rule", run)
        .usage("[options] <id>")
        .arity(Arity::one("<acl_binding_rule_id>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/acl/binding-rule", &args.name);
    send(&args.general, &args.format, Method::Get, &path, "Error reading ACL binding rule").await
}

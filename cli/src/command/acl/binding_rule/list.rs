//! `acl binding-rule list`: list ACL binding rules.

use crate::args::FormatArgs;
use crate::command::shared::passthrough::{Method, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List ACL binding rules", run).arity(Arity::none())
}

async fn run(args: &FormatArgs, _console: Console) -> Result<u8, Failure> {
    send(&args.general, &args.format, Method::Get, "/v1/acl/binding-rules", "Error listing ACL binding rules")
        .await
}

//! `acl auth-method list`: list ACL auth methods.

use crate::args::FormatArgs;
use crate::command::shared::passthrough::{Method, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List ACL auth methods", run).arity(Arity::none())
}

async fn run(args: &FormatArgs, _console: Console) -> Result<u8, Failure> {
    send(&args.general, &args.format, Method::Get, "/v1/acl/auth-methods", "Error listing ACL auth methods")
        .await
}

//! `acl token list`: list tokens.

use crate::args::FormatArgs;
use crate::command::shared::passthrough::{Method, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List tokens", run).arity(Arity::none())
}

async fn run(args: &FormatArgs, _console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error listing ACL tokens";
    send(&args.general, &args.format, Method::Get, "/v1/acl/tokens", error_prefix).await
}

//! `acl policy self`: display the policies of the current token.

use crate::args::FormatArgs;
use crate::command::shared::passthrough::{Method, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("self", "Display the policies of the current token", run).arity(Arity::none())
}

async fn run(args: &FormatArgs, _console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error fetching WorkloadIdentity ACL policies";
    send(&args.general, &args.format, Method::Get, "/v1/acl/policy/self", error_prefix).await
}

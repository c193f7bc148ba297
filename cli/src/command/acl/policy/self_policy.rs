//! `acl policy self`: display the policies of the current token.

use crate::args::Shown;
use crate::command::shared::passthrough::{Ask, ask};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("self", "Display the policies of the current token", run).arity(Arity::none())
}

async fn run(args: &Shown, _console: Console) -> Result<u8, Failure> {
    let doing = "Error fetching WorkloadIdentity ACL policies";
    ask(&args.general, &args.format, Ask::Get, "/v1/acl/policy/self", doing).await
}

//! `acl policy list`: list policies.

use crate::args::Shown;
use crate::command::shared::passthrough::{Ask, ask};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List policies", run).arity(Arity::none())
}

async fn run(args: &Shown, _console: Console) -> Result<u8, Failure> {
    let doing = "Error listing ACL policies";
    ask(&args.general, &args.format, Ask::Get, "/v1/acl/policies", doing).await
}

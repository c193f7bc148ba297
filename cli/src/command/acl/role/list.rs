//! `acl role list`: list ACL roles.

use crate::args::Shown;
use crate::command::shared::passthrough::{Ask, ask};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List ACL roles", run).arity(Arity::none())
}

async fn run(args: &Shown, _console: Console) -> Result<u8, Failure> {
    ask(&args.general, &args.format, Ask::Get, "/v1/acl/roles", "Error listing ACL roles").await
}

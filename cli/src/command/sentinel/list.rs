//! `sentinel list`: list policies.

use crate::args::Plain;
use crate::command::shared::passthrough::{Ask, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List policies", run).arity(Arity::none())
}

async fn run(args: &Plain, _console: Console) -> Result<u8, Failure> {
    plainly(&args.general, Ask::Get, "/v1/sentinel/policies", "Error listing Sentinel policies").await
}

//! `sentinel list`: list policies.

use crate::args::GeneralArgs;
use crate::command::shared::passthrough::{Method, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List policies", run)
        .note("Drover has no Sentinel policies, so this command reports an error.")
        .arity(Arity::none())
}

async fn run(args: &GeneralArgs, _console: Console) -> Result<u8, Failure> {
    send_plain(&args.general, Method::Get, "/v1/sentinel/policies", "Error listing Sentinel policies").await
}

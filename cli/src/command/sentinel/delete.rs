//! `sentinel delete`: delete a policy.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a policy", run).usage("[options] <name>").arity(Arity::one("<policy>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    plainly(
        &args.general,
        Ask::Delete,
        &at("/v1/sentinel/policy", &args.name),
        "Error deleting Sentinel policy",
    )
    .await
}

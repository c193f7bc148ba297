//! `deployment unblock`: unblock a deployment that waits for another region.

use super::{Act, DeploymentAct, act};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("unblock", "Unblock a deployment that waits for another region", run)
        .usage("[options] <deployment id>")
        .note("The deployment then succeeds in this region, whatever becomes of the others.")
        .example("6c9aa227")
        .arity(Arity::one("<deployment id>"))
}

async fn run(args: &DeploymentAct, console: Console) -> Result<u8, Failure> {
    act(args, Act::Unblock, console).await
}

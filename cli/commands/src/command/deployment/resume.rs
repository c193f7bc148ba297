//! `deployment resume`: resume a paused deployment.

use super::{Act, DeploymentAct, act};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("resume", "Resume a paused deployment", run)
        .usage("[options] <deployment id>")
        .example("6c9aa227")
        .arity(Arity::one("<deployment id>"))
}

async fn run(args: &DeploymentAct, console: Console) -> Result<u8, Failure> {
    act(args, Act::Resume, console).await
}

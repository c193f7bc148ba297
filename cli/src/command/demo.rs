//! `demo`: run a demo cluster of several servers and clients on this machine.

use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct DemoArgs {
    /// Exit once the demo jobs run instead of leaving the cluster running
    #[arg(long)]
    pub(crate) exit: bool,
}

pub(super) fn command() -> Command {
    Command::new("demo", "Run a demo cluster of several servers and clients on this machine", run)
        .arity(Arity::none())
}

async fn run(args: &DemoArgs, _console: Console) -> Result<u8, Failure> {
    Ok(crate::demo::run(args).await)
}

//! `demo`: run a demo cluster of several servers and clients on this machine.

use commands::command::needs_linux::DEMO;
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command};
use commands::flags;

flags! {
    #[derive(Debug)]
    pub(crate) struct DemoArgs {
        /// Exit once the demo jobs run and the crashing update is reverted, instead of leaving the cluster running
        pub(crate) exit: bool,
        /// Show the servers, nodes, jobs and allocations all along: as tables on a terminal, and else as a line for each
        /// change
        pub(crate) verbose: bool,
        /// The port on which to act as the task of the demo's service.
        serve: Option<u16> = hidden(),
    }
}

/// The definition of `drover demo`.
pub fn command() -> Command {
    Command::new(DEMO.name, DEMO.about, run).example("-exit").arity(Arity::none())
}

async fn run(args: &DemoArgs, console: Console) -> Result<u8, Failure> {
    match args.serve {
        Some(port) => crate::service::serve(port, console).await,
        None => Ok(crate::run(args).await),
    }
}

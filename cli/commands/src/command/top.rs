//! `top`: display a live view of the cluster, its jobs and its allocations.

use crate::args::General;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;

flags! {
    #[derive(Debug)]
    pub(crate) struct TopArgs {
        pub(crate) general: General,
        /// Print the view once and exit, even on a terminal
        pub(crate) once: bool,
        /// Seconds between refreshes. Default 1
        pub(crate) interval: Option<u64> = value("seconds"),
        /// Display full identifiers
        pub(crate) verbose: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("top", "Display a live view of the cluster, its jobs and its allocations", run)
        .example("-interval=5")
        .arity(Arity::none())
}

async fn run(args: &TopArgs, console: Console) -> Result<u8, Failure> {
    crate::top::run(args, console).await
}

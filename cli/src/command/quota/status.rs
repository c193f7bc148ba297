//! `quota status`: display the usage of a quota.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("status", "Display the usage of a quota", run)
        .usage("[options] <quota>")
        .arity(Arity::one("<quota>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    ask(&args.general, &args.format, Ask::Get, &at("/v1/quota", &args.name), "Error retrieving quota").await
}

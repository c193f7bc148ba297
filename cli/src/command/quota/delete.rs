//! `quota delete`: delete a quota.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a quota", run).usage("[options] <quota>").arity(Arity::one("<quota>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    plainly(&args.general, Ask::Delete, &at("/v1/quota", &args.name), "Error deleting quota").await
}

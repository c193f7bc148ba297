//! `quota list`: list quotas.

use crate::args::Shown;
use crate::command::shared::passthrough::{Ask, ask};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List quotas", run).arity(Arity::none())
}

async fn run(args: &Shown, _console: Console) -> Result<u8, Failure> {
    ask(&args.general, &args.format, Ask::Get, "/v1/quotas", "Error retrieving quotas").await
}

//! `system gc`: run garbage collection.

use super::put;
use crate::args::GeneralArgs;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("gc", "Run garbage collection", run).arity(Arity::none().exit_status(0))
}

async fn run(args: &GeneralArgs, _console: Console) -> Result<u8, Failure> {
    put(args, "/v1/system/gc", "Error running system garbage-collection").await
}

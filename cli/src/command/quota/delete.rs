//! `quota delete`: delete a quota.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a quota", run).usage("[options] <quota>").arity(Arity::one("<quota>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    send_plain(&args.general, Method::Delete, &path_to("/v1/quota", &args.name), "Error deleting quota").await
}

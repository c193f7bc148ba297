//! `quota status`: display the usage of a quota.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("status", "Display the usage of a quota", run)
        .usage("[options] <quota>")
        .arity(Arity::one("<quota>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    send(
        &args.general,
        &args.format,
        Method::Get,
        &path_to("/v1/quota", &args.name),
        "Error retrieving quota",
    )
    .await
}

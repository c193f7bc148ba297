//! `recommendation list`: list recommendations.

use crate::args::FormatArgs;
use crate::command::shared::passthrough::print_answer;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List recommendations", run)
        .note("Drover makes no recommendations, so this command reports an error.")
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &FormatArgs, _console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error listing recommendations";
    print_answer(&args.general, &args.format, "/v1/recommendations", error_prefix).await
}

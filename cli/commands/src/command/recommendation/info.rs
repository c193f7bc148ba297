//! `recommendation info`: display a recommendation.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{path_to, print_answer};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a recommendation", run)
        .usage("[options] <recommendation_id>")
        .note("Drover makes no recommendations, so this command reports an error.")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<recommendation_id>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let path = path_to("/v1/recommendation", &args.name);
    print_answer(&args.general, &args.format, &path, "Error reading recommendation").await
}

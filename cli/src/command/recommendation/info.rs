//! `recommendation info`: display a recommendation.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a recommendation", run)
        .usage("[options] <recommendation_id>")
        .arity(Arity::one("<recommendation_id>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let path = at("/v1/recommendation", &args.name);
    ask(&args.general, &args.format, Ask::Get, &path, "Error reading recommendation").await
}

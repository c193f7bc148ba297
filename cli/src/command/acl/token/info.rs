//! `acl token info`: display a token.

use crate::args::ShownOne;
use crate::command::shared::passthrough::{Ask, ask, at};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a token", run)
        .usage("[options] <token_accessor_id>")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &ShownOne, _console: Console) -> Result<u8, Failure> {
    let doing = "Error fetching token";
    ask(&args.general, &args.format, Ask::Get, &at("/v1/acl/token", &args.name), doing).await
}

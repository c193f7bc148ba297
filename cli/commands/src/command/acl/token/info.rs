//! `acl token info`: display a token.

use crate::args::NameFormatArgs;
use crate::command::acl::request::{get, show};
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::view::acl as view;
use api::acl::Token;

pub(super) fn command() -> Command {
    Command::new("info", "Display a token", run)
        .usage("[options] <token_accessor_id>")
        .example("be072c16-c064-4650-bc04-cf6e3daea265")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &NameFormatArgs, console: Console) -> Result<u8, Failure> {
    let token: Token = get(&args.general, &path_to(super::PATH, &args.name), "Error fetching token").await?;
    show(console, &args.format, &token, view::token(&token))
}

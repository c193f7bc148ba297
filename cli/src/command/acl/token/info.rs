//! `acl token info`: display a token.

use crate::args::NameFormatArgs;
use crate::command::shared::passthrough::{Method, path_to, send};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("info", "Display a token", run)
        .usage("[options] <token_accessor_id>")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &NameFormatArgs, _console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error fetching token";
    send(&args.general, &args.format, Method::Get, &path_to("/v1/acl/token", &args.name), error_prefix).await
}

//! `acl token delete`: delete a token.

use crate::args::NameArgs;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a token", run)
        .usage("[options] <token_accessor_id>")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    send_plain(&args.general, Method::Delete, &path_to("/v1/acl/token", &args.name), "Error deleting token")
        .await
}

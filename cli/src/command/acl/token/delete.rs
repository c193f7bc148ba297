//! `acl token delete`: delete a token.

use crate::args::One;
use crate::command::shared::passthrough::{Ask, at, plainly};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a token", run)
        .usage("[options] <token_accessor_id>")
        .arity(Arity::one("<token_accessor_id>"))
}

async fn run(args: &One, _console: Console) -> Result<u8, Failure> {
    plainly(&args.general, Ask::Delete, &at("/v1/acl/token", &args.name), "Error deleting token").await
}

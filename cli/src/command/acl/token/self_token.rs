//! `acl token self`: display the current token.

use crate::args::GeneralArgs;
use crate::command::shared::passthrough::{Method, send_plain};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("self", "Display the current token", run).arity(Arity::none())
}

async fn run(args: &GeneralArgs, _console: Console) -> Result<u8, Failure> {
    if client(&args.general)?.connection().token.is_empty() {
        return Err(Failure::new("No token present in the environment or set via the CLI flag"));
    }
    send_plain(&args.general, Method::Get, "/v1/acl/token/self", "Error fetching self token").await
}

//! `operator gossip keyring list`: list the gossip encryption keys.

use super::request;
use crate::args::GeneralArgs;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("list", "List the gossip encryption keys", run)
        .note("Servers do not gossip, so this command reports an error.")
        .arity(Arity::none())
}

async fn run(args: &GeneralArgs, _console: Console) -> Result<u8, Failure> {
    request(&args.general, "list", None).await
}

//! `operator gossip keyring remove`: remove a gossip encryption key.

use super::request;
use crate::args::NameArgs;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("remove", "Remove a gossip encryption key", run)
        .usage("[options] <key>")
        .note("Servers do not gossip, so this command reports an error.")
        .example("KEY")
        .arity(Arity::one("<key>"))
}

async fn run(args: &NameArgs, _console: Console) -> Result<u8, Failure> {
    request(&args.general, "remove", Some(&args.name)).await
}

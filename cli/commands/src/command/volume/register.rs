//! `volume register`: register a directory or a CSI volume that exists.

use super::host::{self, VolumeWrite};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion};

pub(super) fn command() -> Command {
    Command::new("register", "Register a directory or a CSI volume that exists", run)
        .completes(Completion::Files)
        .usage("[options] <input>")
        .example("uploads.hcl")
        .arity(Arity::one("<input>"))
}

async fn run(args: &VolumeWrite, _console: Console) -> Result<u8, Failure> {
    host::write(args, false).await
}

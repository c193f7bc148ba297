//! `volume create`: create a host volume or a CSI volume.

use super::host::{self, VolumeWrite};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command, Completion};

pub(super) fn command() -> Command {
    Command::new("create", "Create a host volume or a CSI volume", run)
        .completes(Completion::Files)
        .usage("[options] <input>")
        .example("uploads.hcl")
        .arity(Arity::one("<input>"))
}

async fn run(args: &VolumeWrite, _console: Console) -> Result<u8, Failure> {
    host::write(args, true).await
}

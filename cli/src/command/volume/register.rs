//! `volume register`: register an existing directory as a host volume.

use super::host::{self, VolumeWrite};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};

pub(super) fn command() -> Command {
    Command::new("register", "Register an existing directory as a host volume", run)
        .usage("[options] <input>")
        .example("uploads.hcl")
        .arity(Arity::one("<input>"))
}

async fn run(args: &VolumeWrite, _console: Console) -> Result<u8, Failure> {
    host::write(args, false).await
}

//! `volume init`: create an example volume file.

use super::file::{EXAMPLES, is_host};
use crate::args::Example;
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;

flags! {
    #[derive(Debug)]
    struct VolumeInit {
        example: Example,
        /// csi or host. Default host
        kind: Option<String> = named("type").value("type"),
    }
}

pub(super) fn command() -> Command {
    Command::new("init", "Create an example volume file", run)
        .usage("[options] [<filename>]")
        .example("uploads.hcl")
        .arity(Arity::at_most(1, "This command takes no arguments or one: <filename>"))
}

async fn run(args: &VolumeInit, _console: Console) -> Result<u8, Failure> {
    let host = is_host(args.kind.as_deref().unwrap_or("host")).map_err(Failure::new)?;
    spec::write(&args.example, if host { &EXAMPLES } else { &super::csi::file::EXAMPLES })
}

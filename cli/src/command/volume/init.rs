//! `volume init`: create an example volume file.

use super::file::{EXAMPLES, is_host};
use crate::args::Example;
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct VolumeInit {
    #[command(flatten)]
    example: Example,
    /// csi or host. Default host
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,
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

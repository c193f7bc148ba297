//! `volume init`: create an example host volume file.

use super::file::{EXAMPLES, only_host};
use crate::args::Example;
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct VolumeInit {
    #[command(flatten)]
    example: Example,
    /// Must be host, which is the default
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("init", "Create an example host volume file", run)
        .usage("[options] [<filename>]")
        .example("uploads.hcl")
        .arity(Arity::at_most(1, "This command takes no arguments or one: <filename>"))
}

async fn run(args: &VolumeInit, _console: Console) -> Result<u8, Failure> {
    only_host(args.kind.as_deref().unwrap_or("host")).map_err(Failure::new)?;
    spec::write(&args.example, &EXAMPLES)
}

//! `version`: print the Drover version and the compatible Nomad API version.

use crate::console::{Console, Failure};
use crate::definition::Command;
use clap::Args;

#[derive(Debug, Args)]
struct VersionArgs {
    /// Arguments are ignored, as in Nomad.
    #[arg(hide = true)]
    ignored: Vec<String>,
}

pub(super) fn command() -> Command {
    Command::new("version", "Print the Drover version and the compatible Nomad API version", run).usage("")
}

async fn run(_args: &VersionArgs, console: Console) -> Result<u8, Failure> {
    console.line(format!(
        "Drover v{}\nAPI compatible with Nomad v{}",
        runtime::DROVER_VERSION,
        runtime::COMPAT_VERSION
    ));
    Ok(0)
}

//! `version`: print the Drover version, the compatible Nomad API version and the commit.

use commands::console::{Console, Failure};
use commands::definition::Command;
use commands::flags;

flags! {
    #[derive(Debug)]
    struct VersionArgs {
        /// Arguments are ignored, as in Nomad.
        ignored: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("version", "Print the Drover version and the compatible Nomad API version", run).usage("")
}

async fn run(_args: &VersionArgs, console: Console) -> Result<u8, Failure> {
    // Scripts read the first two lines, so the commit has a line of its own.
    console.line(format!(
        "Drover v{}\nAPI compatible with Nomad v{}\nRevision {}",
        runtime::DROVER_VERSION,
        runtime::COMPAT_VERSION,
        env!("DROVER_REVISION")
    ));
    Ok(0)
}

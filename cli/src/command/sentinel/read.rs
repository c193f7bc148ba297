//! `sentinel read`: display a policy.

use crate::args::General;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct SentinelRead {
    #[command(flatten)]
    general: General,
    /// Display the text of the policy only
    #[arg(long)]
    raw: bool,
    #[arg(hide = true)]
    name: String,
}

pub(super) fn command() -> Command {
    Command::new("read", "Display a policy", run)
        .usage("[options] <name>")
        .note("Drover has no Sentinel policies, so this command reports an error.")
        .example("limits")
        .arity(Arity::exactly(1, "This command takes exactly one argument: <policy>"))
}

async fn run(args: &SentinelRead, _console: Console) -> Result<u8, Failure> {
    send_plain(
        &args.general,
        Method::Get,
        &path_to("/v1/sentinel/policy", &args.name),
        "Error querying Sentinel policy",
    )
    .await
}

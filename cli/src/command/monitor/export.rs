//! `monitor export`: print the log file of a server.

use super::print;
use crate::args::General;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;

#[derive(Debug, Args)]
struct MonitorExport {
    #[command(flatten)]
    general: General,
    /// Print the file configured as log_file
    #[arg(long)]
    on_disk: bool,
    /// Not supported: use journalctl to read the journal
    #[arg(long, value_name = "name")]
    service_name: Option<String>,
    /// ID, prefix or name of a node that runs in the same process as the queried server
    #[arg(long, value_name = "node-id")]
    node_id: Option<String>,
    /// Name or id of the server, or leader
    #[arg(long, value_name = "server-id")]
    server_id: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("export", "Print the log file of a server", run)
        .example("-on-disk -server-id=leader")
        .arity(Arity::none())
}

async fn run(args: &MonitorExport, console: Console) -> Result<u8, Failure> {
    let query = [
        ("plain", "true"),
        ("on_disk", if args.on_disk { "true" } else { "false" }),
        ("service_name", args.service_name.as_deref().unwrap_or_default()),
        ("server_id", args.server_id.as_deref().unwrap_or_default()),
    ];
    print(&args.general, console, "/v1/agent/monitor/export", &query, args.node_id.as_deref()).await
}

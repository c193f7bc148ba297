//! `monitor export`: print the log file of a server.

use super::print;
use crate::args::General;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::flags;

flags! {
    #[derive(Debug)]
    struct MonitorExport {
        general: General,
        /// Print the file configured as log_file
        on_disk: bool,
        /// Not supported: use journalctl to read the journal
        service_name: Option<String> = value("name"),
        /// ID, prefix or name of a node that runs in the same process as the queried server
        node_id: Option<String> = value("node-id"),
        /// Name or id of the server, or leader
        server_id: Option<String> = value("server-id"),
    }
}

pub(super) fn command() -> Command {
    Command::new("export", "Print the log file of a server", run)
        .example("-on-disk -server-id=leader")
        .arity(Arity::none())
}

async fn run(args: &MonitorExport, console: Console) -> Result<u8, Failure> {
    let query = [
        ("on_disk", if args.on_disk { "true" } else { "false" }),
        ("service_name", args.service_name.as_deref().unwrap_or_default()),
        ("server_id", args.server_id.as_deref().unwrap_or_default()),
    ];
    print(&args.general, console, "/v1/agent/monitor/export", &query, args.node_id.as_deref(), false).await
}

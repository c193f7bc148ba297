//! `volume snapshot list`: list the snapshots that a CSI plugin has.

use crate::args::General;
use crate::command::plugin;
use crate::command::volume::csi;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use api::csi::Snapshots;
use clap::Args;

#[derive(Debug, Args)]
struct SnapshotList {
    #[command(flatten)]
    general: General,
    /// The plugin's ID or prefix. It may be left out if there is only one
    #[arg(long, value_name = "id")]
    plugin: Option<String>,
    /// A secret for the plugin. Can be repeated
    #[arg(long, value_name = "key=value")]
    secret: Vec<String>,
    /// Number of results per page
    #[arg(long, value_name = "n", default_value_t = 30)]
    per_page: u32,
    /// Token of the page to display
    #[arg(long, value_name = "token")]
    page_token: Option<String>,
    /// Accepted for compatibility; ids are never shortened
    #[arg(long)]
    verbose: bool,
}

pub(super) fn command() -> Command {
    Command::new("list", "List the snapshots that a CSI plugin has", run)
        .usage("[options]")
        .example("-plugin=aws-ebs")
        .arity(Arity::none())
}

async fn run(args: &SnapshotList, console: Console) -> Result<u8, Failure> {
    let client = csi::with_secrets(client(&args.general)?, &args.secret)?;
    let plugin = plugin::find(&client, args.plugin.as_deref().unwrap_or_default()).await?;
    let (per_page, token) = (args.per_page.to_string(), args.page_token.as_deref().unwrap_or_default());
    let found = client
        .get::<Snapshots>(
            super::PATH,
            &[("plugin_id", &plugin), ("per_page", &per_page), ("next_token", token)],
        )
        .await;
    let (found, _) = found.map_err(|e| Failure::because("Error querying CSI external snapshots", &e))?;
    console.line(super::table(&found.snapshots.unwrap_or_default()));
    if !found.next_token.is_empty() {
        console.line(format!(
            "\nResults have been paginated. To get the next page, add -page-token {:?}",
            found.next_token
        ));
    }
    Ok(0)
}

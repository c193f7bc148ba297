//! `volume snapshot list`: list the snapshots that a CSI plugin has.

use crate::args::General;
use crate::command::plugin;
use crate::command::volume::csi;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::csi::Snapshots;
use model::shell;

const PER_PAGE: u32 = 30;

flags! {
    #[derive(Debug)]
    struct SnapshotList {
        general: General,
        /// The plugin's ID or prefix. It may be left out if there is only one
        plugin: Option<String> = value("id"),
        /// A secret for the plugin. Can be repeated
        secret: Vec<String> = value("key=value"),
        /// Number of results per page
        per_page: Option<u32> = value("n"),
        /// Token of the page to display
        page_token: Option<String> = value("token"),
        /// Accepted for compatibility; ids are never shortened
        _verbose: bool,
    }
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
    let (per_page, token) =
        (args.per_page.unwrap_or(PER_PAGE).to_string(), args.page_token.as_deref().unwrap_or_default());
    let found = client
        .get_typed::<Snapshots>(
            super::PATH,
            &[("plugin_id", &plugin), ("per_page", &per_page), ("next_token", token)],
        )
        .await;
    let (found, _) = found.map_err(|e| Failure::because("Error querying CSI external snapshots", &e))?;
    console.line(super::table(&found.snapshots.unwrap_or_default()));
    if !found.next_token.is_empty() {
        console.line(format!(
            "\nResults have been paginated. To get the next page, add -page-token {}",
            shell::word(&found.next_token)
        ));
    }
    Ok(0)
}

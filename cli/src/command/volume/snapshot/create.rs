//! `volume snapshot create`: create a snapshot of a CSI volume.

use crate::args::General;
use crate::command::volume::csi;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use api::csi::{Snapshot, Snapshots};
use clap::Args;

#[derive(Debug, Args)]
struct SnapshotCreate {
    #[command(flatten)]
    general: General,
    /// An option for the plugin. Can be repeated
    #[arg(long, value_name = "key=value")]
    parameter: Vec<String>,
    /// A secret for the plugin, beside the volume's own. Can be repeated
    #[arg(long, value_name = "key=value")]
    secret: Vec<String>,
    /// Accepted for compatibility; ids are never shortened
    #[arg(long)]
    verbose: bool,
    /// The volume's ID.
    #[arg(hide = true)]
    id: String,
    /// The name for the plugin.
    #[arg(hide = true)]
    name: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("create", "Create a snapshot of a CSI volume", run)
        .usage("[options] <volume id> [<snapshot name>]")
        .example("uploads before-upgrade")
        .arity(Arity::between(1, 2, "This command takes one or two arguments: <vol id> <snapshot name>"))
}

async fn run(args: &SnapshotCreate, console: Console) -> Result<u8, Failure> {
    let snapshot = Snapshot {
        source_volume_id: args.id.clone(),
        name: args.name.clone().unwrap_or_default(),
        parameters: Some(csi::pairs("parameter", &args.parameter)?),
        secrets: Some(csi::pairs("secret", &args.secret)?),
        ..Snapshot::default()
    };
    let body = Snapshots { snapshots: Some(vec![snapshot]), ..Snapshots::default() };
    let made = client(&args.general)?.put::<_, Snapshots>(super::PATH, &[], &body).await;
    let (made, _) = made.map_err(|e| Failure::because("Error snapshotting volume", &e))?;
    console.line(super::table(&made.snapshots.unwrap_or_default()));
    Ok(0)
}

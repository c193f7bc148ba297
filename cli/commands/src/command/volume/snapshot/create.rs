//! `volume snapshot create`: create a snapshot of a CSI volume.

use crate::args::General;
use crate::command::volume::csi;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::csi::{Snapshot, Snapshots};

flags! {
    #[derive(Debug)]
    struct SnapshotCreate {
        general: General,
        /// An option for the plugin. Can be repeated
        parameter: Vec<String> = value("key=value"),
        /// A secret for the plugin, beside the volume's own. Can be repeated
        secret: Vec<String> = value("key=value"),
        /// Accepted for compatibility; ids are never shortened
        _verbose: bool,
        /// The volume's ID.
        id: String = argument(),
        /// The name for the plugin.
        name: Option<String> = argument(),
    }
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

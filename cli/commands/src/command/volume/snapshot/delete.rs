//! `volume snapshot delete`: delete a snapshot of a CSI volume.

use crate::args::General;
use crate::command::volume::csi;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct SnapshotDelete {
        general: General,
        /// A secret for the plugin. Can be repeated
        secret: Vec<String> = value("key=value"),
        /// The plugin's ID.
        plugin: String = argument(),
        /// The snapshot's ID.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a snapshot of a CSI volume", run)
        .usage("[options] <plugin id> <snapshot id>")
        .example("aws-ebs snap-0123")
        .arity(Arity::exactly(2, "This command takes two arguments: <plugin id> <snapshot id>"))
}

async fn run(args: &SnapshotDelete, _console: Console) -> Result<u8, Failure> {
    let client = csi::with_secrets(client(&args.general)?, &args.secret)?;
    let deleted =
        client.delete::<Value>(super::PATH, &[("plugin_id", &args.plugin), ("snapshot_id", &args.id)]).await;
    deleted.map(|_| 0).map_err(|e| Failure::because("Error deleting volume snapshot", &e))
}

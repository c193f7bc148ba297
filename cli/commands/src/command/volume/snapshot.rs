//! `volume snapshot`: interact with snapshots of CSI volumes.

mod create;
mod delete;
mod list;

use crate::definition::Command;
use crate::{output, view};
use api::csi::Snapshot;

const PATH: &str = "/v1/volumes/snapshot";

pub(super) fn command() -> Command {
    let subcommands = vec![create::command(), delete::command(), list::command()];
    Command::group("snapshot", "Interact with snapshots of CSI volumes", subcommands)
        .usage("<subcommand> [options]")
}

fn table(snapshots: &[Snapshot]) -> String {
    let mut rows = vec![["Snapshot ID", "Volume ID", "Size", "Create Time", "Ready?"].map(str::to_owned)];
    for own in snapshots {
        rows.push([
            own.id.clone(),
            own.external_source_volume_id.clone(),
            view::size::bytes(own.size_bytes.unsigned_abs()),
            api::time::rfc3339(own.create_time.saturating_mul(1_000_000_000)),
            own.is_ready.to_string(),
        ]);
    }
    output::list(&rows)
}

//! `operator snapshot`: save, inspect and restore snapshots of the cluster state.
//!
//! `save`, `restore` and `status` contact the servers. `inspect` and `state` only read the file.

mod inspect;
mod key;
mod restore;
mod save;
mod state;
mod status;

use api::snapshot::KEY_HEADER;
use commands::command::shared::job_file::reason;
use commands::console::Failure;
use commands::definition::Command;
use commands::http::ApiClient;
use snapshot_file::{SnapshotArchive, SnapshotInfo};
use std::path::Path;

const PATH: &str = "/v1/operator/snapshot";

pub fn command() -> Command {
    let subcommands =
        vec![save::command(), inspect::command(), restore::command(), status::command(), state::command()];
    Command::group("snapshot", "Save, inspect and restore snapshots of the cluster state", subcommands)
        .usage("<subcommand> [options]")
}

fn with_key(client: ApiClient, key: Option<&key::Key>) -> ApiClient {
    match key {
        Some(key) => client.with_header(KEY_HEADER, &key.text),
        None => client,
    }
}

fn has_root_keys(file: &str) -> bool {
    open(file).is_ok_and(|archive| archive.sealed_keys().is_ok_and(|keys| !keys.is_empty()))
}

/// True if the key opens the root keys in the file.
fn opens(key: &key::Key, file: &str) -> bool {
    let sealed = open(file).ok().and_then(|archive| archive.sealed_keys().ok()).unwrap_or_default();
    snapshot_file::SnapshotKey::new(key.text.as_bytes())
        .is_ok_and(|key| sealed.iter().any(|sealed_key| key.open(sealed_key).is_some()))
}

fn open(file: &str) -> Result<SnapshotArchive, Failure> {
    SnapshotArchive::open(Path::new(file))
        .map_err(|e| Failure::new(format!("Error opening snapshot file: open {file}: {}", reason(&e))))
}

/// Verifies the entire file and returns its metadata.
fn describe(file: &str) -> Result<SnapshotInfo, Failure> {
    open(file)?.inspect().map_err(|e| Failure::new(format!("Error inspecting snapshot: {file}: {e}")))
}

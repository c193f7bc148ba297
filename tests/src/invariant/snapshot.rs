//! Fetches a snapshot of one server's local state.

use std::io::Write;
use std::sync::Arc;

use anyhow::{Context, ensure};
use eventually::TIMEOUT;
use sha2::{Digest, Sha256};
use snapshot_file::SnapshotArchive;
use state::State;

/// A server's state.
#[derive(Debug, Clone)]
pub struct Saved {
    pub index: u64,
    /// Digest of all its rows.
    pub digest: [u8; 32],
    pub state: Arc<State>,
}

/// Downloads and loads a server's snapshot.
///
/// # Errors
/// When it does not answer, or what it wrote cannot be read back.
pub async fn save(address: &str) -> anyhow::Result<Saved> {
    let client = reqwest::Client::builder().timeout(TIMEOUT).build()?;
    let answer = client.get(format!("{address}/v1/operator/snapshot?stale")).send().await?;
    let status = answer.status();
    let bytes = answer.bytes().await?;
    ensure!(status.is_success(), "{status}: {}", String::from_utf8_lossy(&bytes));
    tokio::task::spawn_blocking(move || read(&bytes)).await?
}

fn read(bytes: &[u8]) -> anyhow::Result<Saved> {
    let mut file = tempfile::tempfile()?;
    file.write_all(bytes)?;
    let archive = SnapshotArchive::of(Arc::new(file));
    let state = archive.state().context("a snapshot that a server has just written")?;
    let mut digest = Sha256::new();
    let mut rows = archive.rows()?;
    // Releases write a table's rows in different orders.
    let mut sorted = std::iter::from_fn(|| rows.next().transpose()).collect::<Result<Vec<_>, _>>()?;
    sorted.sort_unstable();
    for (key, value) in sorted {
        digest.update((key.as_bytes().len() as u64).to_le_bytes());
        digest.update(key.as_bytes());
        digest.update((value.len() as u64).to_le_bytes());
        digest.update(value);
    }
    Ok(Saved { index: state.index(), digest: digest.finalize().into(), state: Arc::new(state) })
}

/// The keys of the first few rows in which two states differ.
pub fn differences(one: &State, other: &State) -> Vec<String> {
    let rows = |state: &State| state.rows().collect::<std::collections::BTreeMap<_, _>>();
    let (one, other) = (rows(one), rows(other));
    let keys = one.keys().chain(other.keys().filter(|key| !one.contains_key(*key)));
    let differing = keys.filter(|key| one.get(*key) != other.get(*key));
    differing.take(5).map(|key| format!("{key:?}")).collect()
}

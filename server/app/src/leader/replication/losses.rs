//! Tells a region that begins to copy what it is about to lose, saves that, and gives its operator time to object.

use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::time::Duration;

use api::replication::ReplicationStatus;
use controllers::replica::{self, Told};
use state::Operation;
use state::shared::{Shared, SharedKey};

use super::ReplicationError;
use crate::App;

/// How long the objects stay after they have been announced. A new leader announces them again.
const NOTICE: Duration = Duration::from_secs(30);
/// The most objects that the log and the status name. The file has all.
const NAMED_MAX: usize = 1_000;

/// Records that this region follows the cluster. Returns true if that took a notice, so that `told` is old by now.
pub(super) async fn announce(app: &App, told: &Told, cluster_id: String) -> Result<bool, ReplicationError> {
    let lost = replica::losses(&app.state(), told);
    if !lost.is_empty() {
        let (file, seconds) = (save(app, &lost).await?, NOTICE.as_secs());
        let losing: Vec<_> = lost.iter().take(NAMED_MAX).map(ToString::to_string).collect();
        tracing::warn!(
            objects = losing.join(", "),
            count = lost.len(),
            saved_in = %file.display(),
            "in {seconds} s the authoritative region's objects replace these of this region; \
             to keep them, stop this region's servers and remove server.authoritative_region"
        );
        let losing_at = api::time::rfc3339(app.clock.now_ns() + NOTICE.as_nanos() as i64);
        *app.leader.replication.lock() =
            ReplicationStatus { losing, losing_at, ..ReplicationStatus::default() };
        tokio::time::sleep(NOTICE).await;
    }
    app.operate(Operation::FollowCluster { cluster_id }).await.map_err(ReplicationError::Write)?;
    Ok(!lost.is_empty())
}

/// Writes the objects, without their secrets, to a new file in the server's directory.
async fn save(app: &App, lost: &[SharedKey]) -> std::io::Result<PathBuf> {
    let state = app.state();
    let mut objects: Vec<Shared> = lost.iter().filter_map(|key| state.shared(key)).collect();
    objects.iter_mut().filter_map(Shared::sealed_mut).for_each(|sealed| drop(std::mem::take(sealed)));
    let path = app.options.raft.data_dir.join(format!("before-replication-{}.json", state.index()));
    let writing = move || {
        let mut file =
            std::fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(&path)?;
        file.write_all(&serde_json::to_vec_pretty(&objects)?)?;
        file.sync_all().map(|()| path)
    };
    runtime::task::spawn_blocking(writing).await?
}

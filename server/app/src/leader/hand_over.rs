//! Hands the leadership to a healthy server when this one cannot write.

use std::time::Duration;

use controllers::health::successor;

use crate::App;

/// A hand-over holds up reads, so one that has failed is not repeated at once.
const PAUSE: Duration = Duration::from_secs(5);

/// Runs until it is dropped with its term. It is no task of a tenure, because a tenure begins with a write.
pub(super) async fn run(app: &App) {
    let mut failures = 0;
    loop {
        app.servers().probe_found_own_disk_full().await;
        let voters = app.raft.members().into_iter().filter(|member| member.voter);
        let voters: Vec<_> = voters.map(|voter| (voter.id, app.servers().seen(voter.id).fault)).collect();
        let Some(to) = successor(app.raft.server_id(), &voters, failures) else { continue };
        tracing::warn!("the leader's disk is full; another server is to take over");
        if let Err(error) = app.raft.transfer_leadership(to).await {
            tracing::warn!(%error, "failed to hand the leadership over; will retry");
            failures += 1;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

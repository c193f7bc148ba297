//! Removes dead servers from the membership.

use std::sync::Arc;
use std::time::Duration;

use controllers::autopilot::{Autopilot, ServerStatus};

use crate::App;

/// Check interval while a server is silent, about the same as that of the health probes.
const EVERY: Duration = Duration::from_secs(1);

/// Runs until it is dropped with its tenure.
pub(crate) async fn run(app: Arc<App>) {
    let mut autopilot = Autopilot::default();
    let mut interval = tokio::time::interval(EVERY);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        interval.tick().await;
        let now_ms = u64::try_from(app.clock.ticks().as_ns() / 1_000_000).unwrap_or(0);
        let seen = |member: &raft::Member| ServerStatus {
            id: member.id,
            voter: member.voter,
            answers: app.servers().reachable(member.id),
        };
        let members = app.raft.members();
        let servers: Vec<ServerStatus> = members.iter().map(seen).collect();
        let gone = autopilot.check(now_ms, &servers, &app.state().autopilot_configuration());
        for member in members.iter().filter(|member| Some(member.id) == gone) {
            tracing::warn!(
                server = member.name,
                id = member.id,
                "removing a dead server from the membership"
            );
            if let Err(error) = app.raft.drop_member(member.id).await {
                tracing::warn!(server = member.name, %error, "failed to remove dead server");
            }
        }
        if servers.iter().all(|server| server.answers) {
            app.servers().probe_unanswered().await;
        }
    }
}

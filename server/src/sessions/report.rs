//! Tells the leader which nodes this server has heard. No commit is involved.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use proto::v1::AliveBatch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::SessionEvent;
use crate::app::App;

/// Interval between heartbeat reports to the leader.
const ALIVE_INTERVAL: Duration = Duration::from_millis(250);
/// A server that cannot report to the leader for this long closes idle sessions, so that agents try another server.
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);

/// Reports node heartbeats to the leader four times a second until the server stops.
pub(crate) async fn report_alive(app: Arc<App>, cancel: CancellationToken) {
    let mut interval = tokio::time::interval(ALIVE_INTERVAL);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut last_report = Instant::now();
    loop {
        tokio::select! {
            () = cancel.cancelled() => return,
            _ = interval.tick() => {}
        }
        let unreported = std::mem::take(&mut app.sessions.lock().unreported);
        // Report even without changes: the leader presumes a silent server and its sessions dead.
        let idle = unreported.is_empty() && app.sessions.count() == 0 && !app.leads();
        if idle || report_to_leader(&app, &unreported).await {
            last_report = Instant::now();
            continue;
        }
        let mut inner = app.sessions.lock();
        for (node, event) in unreported {
            // Keep any event recorded since, because it is newer.
            inner.unreported.entry(node).or_insert(event);
        }
        drop(inner);
        if last_report.elapsed() >= REPORT_TIMEOUT {
            tracing::warn!("cannot report heartbeats to a leader; closing idle agent sessions");
            app.sessions.end_idle();
            last_report = Instant::now();
        }
    }
}

async fn report_to_leader(app: &App, unreported: &BTreeMap<NodeId, SessionEvent>) -> bool {
    let of = |wanted: SessionEvent| {
        unreported.iter().filter(move |(_, event)| **event == wanted).map(|(node, _)| *node)
    };
    let server_id = app.raft.server_id();
    if app.leads() {
        app.liveness.note(server_id, of(SessionEvent::Heartbeat), of(SessionEvent::Ended), app.now_ms());
        return true;
    }
    let Some(mut leader) = app.leader_client() else {
        return false;
    };
    let texts = |wanted: SessionEvent| of(wanted).map(|node| node.to_string()).collect();
    let batch = AliveBatch {
        server_id,
        node_ids: texts(SessionEvent::Heartbeat),
        reset_node_ids: texts(SessionEvent::Ended),
        probe: false,
    };
    match tokio::time::timeout(ALIVE_INTERVAL * 4, leader.alive(batch)).await {
        Ok(Ok(reply)) => reply.into_inner().accepted,
        _ => false,
    }
}

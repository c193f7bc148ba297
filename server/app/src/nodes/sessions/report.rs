//! Tells the leader which nodes this server has heard. No commit is involved.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use proto::v1::AliveBatch;
use state::Table;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use transport::Lane;

use super::SessionEvent;
use crate::App;

/// Interval between heartbeat reports to the leader.
const ALIVE_INTERVAL: Duration = Duration::from_millis(250);
/// A server that cannot report to the leader closes its sessions, so that the agents try another server. It does so after
/// a third of the time that a node has to find one, but within these bounds.
const WITHOUT_LEADER: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(10));

/// Reports node heartbeats to the leader four times a second while that is needed, until the server stops.
pub(crate) async fn report_alive(app: Arc<App>, cancel: CancellationToken) {
    let mut interval = tokio::time::interval(ALIVE_INTERVAL);
    interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut last_report = Instant::now();
    let patience = Duration::from_millis(app.options.heartbeats.failover_ms / 3)
        .clamp(WITHOUT_LEADER.0, WITHOUT_LEADER.1);
    loop {
        tokio::select! {
            () = cancel.cancelled() => return,
            _ = interval.tick() => {}
        }
        if !is_needed(&app) {
            app.leader.liveness.pause_own_reports();
            if cancel.run_until_cancelled(until_needed(&app)).await.is_none() {
                return;
            }
            last_report = Instant::now();
        }
        let unreported = std::mem::take(&mut app.sessions.inner.lock().unreported);
        if report_to_leader(&app, &unreported).await {
            last_report = Instant::now();
            continue;
        }
        let mut inner = app.sessions.inner.lock();
        for (node, event) in unreported {
            // Keep any event recorded since, because it is newer.
            inner.unreported.entry(node).or_insert(event);
        }
        drop(inner);
        if last_report.elapsed() >= patience {
            tracing::warn!("cannot report heartbeats to a leader; closing the sessions of agents");
            app.sessions.end_all();
            last_report = Instant::now();
        }
    }
}

/// A server with sessions reports even without changes, because the leader presumes a silent server and its sessions
/// dead. A leader reports while any node exists, because it takes a gap for time in which it could not hear.
fn is_needed(app: &App) -> bool {
    let has_sessions = {
        let inner = app.sessions.inner.lock();
        !inner.by_node.is_empty() || !inner.unreported.is_empty()
    };
    has_sessions || (app.leads() && app.state().nodes().next().is_some())
}

async fn until_needed(app: &App) {
    let mut leadership = app.leadership.clone();
    loop {
        let (leads, index) = (leadership.borrow_and_update().is_leader, app.state().index());
        if is_needed(app) {
            return;
        }
        tokio::select! {
            () = app.sessions.entered.notified() => {}
            () = app.tables.beyond(&[Table::Nodes], index), if leads => {}
            Ok(()) = leadership.changed() => {}
        }
    }
}

async fn report_to_leader(app: &App, unreported: &BTreeMap<NodeId, SessionEvent>) -> bool {
    let of = |wanted: SessionEvent| {
        unreported.iter().filter(move |(_, event)| **event == wanted).map(|(node, _)| *node)
    };
    let server_id = app.raft.server_id();
    if app.leads() {
        app.leader.liveness.note(
            server_id,
            of(SessionEvent::Heartbeat),
            of(SessionEvent::Ended),
            app.now_ms(),
        );
        return true;
    }
    let Some(mut leader) = app.nodes().leader_client(Lane::Liveness) else {
        return false;
    };
    let texts = |wanted: SessionEvent| of(wanted).map(|node| node.to_string()).collect();
    let batch = AliveBatch {
        server_id,
        node_ids: texts(SessionEvent::Heartbeat),
        reset_node_ids: texts(SessionEvent::Ended),
        probe: false,
    };
    match tokio::time::timeout(app.raft.stretched(ALIVE_INTERVAL * 4), leader.alive(batch)).await {
        Ok(Ok(reply)) => reply.into_inner().accepted,
        _ => false,
    }
}

//! Tells the leader what the servers have heard of the nodes, and for how long they could not have heard them.

use controllers::leader::{Leader, Now};
use model::NodeId;
use state::State;

use super::liveness::Liveness;

pub(super) fn report(liveness: &Liveness, leader: &mut Leader, state: &State, now: Now) {
    let signs = liveness.take(now.ms());
    if signs.deaf_ms > 0 {
        let absent = |node: &NodeId| liveness.holder(*node).is_none() && !signs.ended.contains_key(node);
        for node in state.nodes().map(|node| node.id).filter(absent) {
            leader.heartbeats.excuse(node, signs.deaf_ms);
        }
    }
    signs.apply_ends(&mut leader.heartbeats);
    signs.heard.keys().for_each(|node| leader.on_heard(*node, now));
    for node in leader.heartbeats.overdue(now.ms()) {
        leader.heartbeats.excuse(node, liveness.excuse(node, now.ms()));
    }
}

/// Logs the beginning and the end of a mass silence.
pub(super) fn log_doubt(before: bool, now: bool) {
    match (before, now) {
        (false, true) => tracing::error!(
            "more than half of the nodes are silent; the fault may be this server's or the network's, so it marks only \
             a hundredth of the nodes down every ten seconds"
        ),
        (true, false) => tracing::info!("silent nodes are marked down without a limit again"),
        _ => {}
    }
}

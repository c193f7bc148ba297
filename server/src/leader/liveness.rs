//! Collects node heartbeats from all servers for the leader, and tracks which server holds each session.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use model::NodeId;

/// A server that does not report for this long is presumed dead, along with its sessions. A server with sessions
/// reports four times within this period.
const SERVER_SILENCE_MS: u64 = 1_000;

#[derive(Default)]
pub(crate) struct Liveness {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    heard: BTreeSet<NodeId>,
    ended: BTreeMap<NodeId, u64>,
    holder: BTreeMap<NodeId, u64>,
    /// When each server last reported, ms.
    reported: BTreeMap<u64, u64>,
}

/// The changes since the last [`Liveness::take`]. No node is in both fields.
pub(crate) struct LivenessChanges {
    pub(crate) heard: BTreeSet<NodeId>,
    /// Nodes whose connection ended, and when, ms.
    pub(crate) ended: BTreeMap<NodeId, u64>,
}

impl Liveness {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a server's report: nodes that sent a heartbeat, and nodes whose connection ended.
    pub(crate) fn note(
        &self,
        server: u64,
        heard: impl Iterator<Item = NodeId>,
        ended: impl Iterator<Item = NodeId>,
        now_ms: u64,
    ) {
        let mut inner = self.lock();
        inner.reported.insert(server, now_ms);
        for node in ended {
            // Ignore the old connection of a node that has moved to another server.
            if inner.holder.get(&node).is_none_or(|holder| *holder == server) {
                inner.end(node, now_ms);
            }
        }
        for node in heard {
            inner.holder.insert(node, server);
            inner.heard.insert(node);
            inner.ended.remove(&node);
        }
    }

    /// Returns and clears the recorded changes.
    pub(crate) fn take(&self, now_ms: u64) -> LivenessChanges {
        let mut inner = self.lock();
        let gone = |last: &u64| last + SERVER_SILENCE_MS <= now_ms;
        while let Some((server, last)) = inner.reported.iter().find(|(_, last)| gone(last)) {
            let (server, last) = (*server, *last);
            inner.reported.remove(&server);
            let held = inner.holder.iter().filter(|(_, holder)| **holder == server);
            for node in held.map(|(node, _)| *node).collect::<Vec<_>>() {
                inner.end(node, last);
            }
        }
        LivenessChanges { heard: std::mem::take(&mut inner.heard), ended: std::mem::take(&mut inner.ended) }
    }

    /// The server that holds a node's session, as far as the leader knows.
    pub(crate) fn holder(&self, node: NodeId) -> Option<u64> {
        self.lock().holder.get(&node).copied()
    }

    /// Resets everything at the start of a tenure.
    pub(crate) fn clear(&self) {
        *self.lock() = Inner::default();
    }
}

impl Inner {
    fn end(&mut self, node: NodeId, at_ms: u64) {
        self.holder.remove(&node);
        self.heard.remove(&node);
        self.ended.insert(node, at_ms);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: u64) -> NodeId {
        NodeId(uuid::Uuid::from_u64_pair(0, number))
    }

    #[test]
    fn the_end_of_a_connection_counts_unless_the_node_has_moved() {
        let liveness = Liveness::default();
        liveness.note(1, [node(1), node(2)].into_iter(), [].into_iter(), 0);
        liveness.note(2, [node(2)].into_iter(), [].into_iter(), 100);
        liveness.note(1, [].into_iter(), [node(1), node(2)].into_iter(), 200);
        let signs = liveness.take(200);
        assert_eq!((signs.heard, signs.ended), ([node(2)].into(), [(node(1), 200)].into()));
        assert_eq!((liveness.holder(node(1)), liveness.holder(node(2))), (None, Some(2)));
    }

    #[test]
    fn a_silent_server_ends_the_connections_that_it_held() {
        let liveness = Liveness::default();
        liveness.note(1, [node(1)].into_iter(), [].into_iter(), 0);
        liveness.note(2, [node(2)].into_iter(), [].into_iter(), 500);
        assert!(liveness.take(999).ended.is_empty());
        assert_eq!(liveness.take(1_000).ended, [(node(1), 0)].into());
        assert!(liveness.take(1_400).ended.is_empty());
    }
}

//! Collects node heartbeats from all servers for the leader. It tracks which server holds each session, and for how
//! long that server could not have passed on a heartbeat.

use std::collections::BTreeMap;

use controllers::heartbeat::Heartbeats;
use model::NodeId;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// Servers report twice within this time. The rest of a longer gap does not count as the silence of their nodes.
const REPORT_GAP_MS: u64 = 500;
/// A server that does not report for this long has lost its sessions: on a good link its agents give up a second earlier.
const SERVER_SILENCE_MS: u64 = 5_000;

/// The reports since the start of the tenure.
pub struct Liveness {
    /// This server's id.
    me: u64,
    inner: Mutex<Inner>,
    /// Notified by each report that leaves something to check.
    reported: Notify,
}

#[derive(Default)]
struct Inner {
    heard: BTreeMap<NodeId, u64>,
    ended: BTreeMap<NodeId, Vec<Ended>>,
    holders: BTreeMap<NodeId, Holder>,
    servers: BTreeMap<u64, Listener>,
    /// How much of this server's deafness the nodes without a session have been excused for, ms.
    excused_ms: u64,
}

#[derive(Clone, Copy)]
struct Holder {
    server: u64,
    /// That server's deafness when the node was last heard or excused, ms.
    deaf_ms: u64,
}

#[derive(Clone, Copy)]
struct Listener {
    reported_ms: u64,
    /// The sum of the late parts of its gaps up to that report.
    deaf_ms: u64,
}

impl Listener {
    fn deaf_until(self, now_ms: u64) -> u64 {
        self.deaf_ms + now_ms.saturating_sub(self.reported_ms + REPORT_GAP_MS)
    }
}

/// The end of a node's connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ended {
    pub at_ms: u64,
    /// When the node's last heartbeat was reported, unless [`Liveness::take`] has returned that one already.
    pub heard_ms: Option<u64>,
    /// For how long before that the node could not have been heard.
    pub deaf_ms: u64,
}

/// The changes since the last [`Liveness::take`]. No node is in both collections.
pub struct LivenessChanges {
    /// When each node's last heartbeat was reported, ms.
    pub heard: BTreeMap<NodeId, u64>,
    /// The ends since each node's last heartbeat, oldest first. A refused attempt to connect is one too.
    pub ended: BTreeMap<NodeId, Vec<Ended>>,
    /// For how long this server could not have heard a node that opens a session, ms.
    pub deaf_ms: u64,
}

impl LivenessChanges {
    /// Moves the deadlines of the nodes whose connection has ended.
    ///
    /// A node gets the failover time only if it was not silent before the end. So each end is judged with all that came
    /// before it, or a leader that takes the changes late would count its own delay as the node's silence.
    pub fn apply_ends(&self, heartbeats: &mut Heartbeats) {
        for (&node, ends) in &self.ended {
            for ended in ends {
                if let Some(heard_ms) = ended.heard_ms {
                    // A node that is down stays down, because it has no connection now.
                    heartbeats.alive(node, heard_ms);
                }
                heartbeats.excuse(node, ended.deaf_ms);
                heartbeats.ended(node, ended.at_ms);
            }
        }
    }
}

impl Liveness {
    pub fn new(me: u64) -> Self {
        Liveness { me, inner: Mutex::default(), reported: Notify::new() }
    }

    /// Records a server's report: nodes that sent a heartbeat, and nodes whose connection ended.
    pub fn note(
        &self,
        server: u64,
        heard: impl Iterator<Item = NodeId>,
        ended: impl Iterator<Item = NodeId>,
        now_ms: u64,
    ) {
        let mut inner = self.inner.lock();
        let deaf_ms = inner.deafness(server, now_ms);
        inner.servers.insert(server, Listener { reported_ms: now_ms, deaf_ms });
        for node in ended {
            // Ignore the old connection of a node that has moved to another server.
            if inner.holders.get(&node).is_none_or(|holder| holder.server == server) {
                inner.end(node, now_ms);
            }
        }
        for node in heard {
            inner.holders.insert(node, Holder { server, deaf_ms });
            inner.heard.insert(node, now_ms);
            inner.ended.remove(&node);
        }
        if !inner.is_empty() {
            self.reported.notify_one();
        }
    }

    /// Notes that this server stops reporting because there is no node. The gap will excuse no later node.
    pub fn pause_own_reports(&self) {
        let mut inner = self.inner.lock();
        inner.servers.remove(&self.me);
        inner.excused_ms = 0;
    }

    /// True if no session is known and no change waits to be taken.
    pub fn is_empty(&self) -> bool {
        self.inner.lock().is_empty()
    }

    /// Waits for a report after which [`Liveness::is_empty`] was false. Only one task may wait.
    pub(crate) async fn reported(&self) {
        self.reported.notified().await;
    }

    /// Returns and clears the recorded changes.
    pub fn take(&self, now_ms: u64) -> LivenessChanges {
        let mut inner = self.inner.lock();
        let gone = |(server, listener): &(&u64, &Listener)| {
            **server != self.me && listener.reported_ms + SERVER_SILENCE_MS <= now_ms
        };
        while let Some((&server, _)) = inner.servers.iter().find(gone) {
            let held = inner.holders.iter().filter(|(_, holder)| holder.server == server);
            for node in held.map(|(node, _)| *node).collect::<Vec<_>>() {
                inner.end(node, now_ms);
            }
            inner.servers.remove(&server);
        }
        let all_ms = inner.deafness(self.me, now_ms).max(inner.excused_ms);
        let deaf_ms = all_ms - std::mem::replace(&mut inner.excused_ms, all_ms);
        let (heard, ended) = (std::mem::take(&mut inner.heard), std::mem::take(&mut inner.ended));
        LivenessChanges { heard, ended, deaf_ms }
    }

    /// For how long the server with the node's session could not have heard it, ms. No time is returned twice.
    pub fn excuse(&self, node: NodeId, now_ms: u64) -> u64 {
        self.inner.lock().excuse(node, now_ms)
    }

    /// The server that holds a node's session, as far as the leader knows.
    pub fn holder(&self, node: NodeId) -> Option<u64> {
        self.inner.lock().holders.get(&node).map(|holder| holder.server)
    }

    /// Resets everything at the start of a tenure.
    pub fn clear(&self) {
        *self.inner.lock() = Inner::default();
    }
}

impl Inner {
    fn is_empty(&self) -> bool {
        self.holders.is_empty() && self.ended.is_empty()
    }

    fn deafness(&self, server: u64, now_ms: u64) -> u64 {
        self.servers.get(&server).map_or(0, |listener| listener.deaf_until(now_ms))
    }

    fn excuse(&mut self, node: NodeId, now_ms: u64) -> u64 {
        let Some(&before) = self.holders.get(&node) else { return 0 };
        let deaf_ms = self.deafness(before.server, now_ms).max(before.deaf_ms);
        self.holders.insert(node, Holder { deaf_ms, ..before });
        deaf_ms - before.deaf_ms
    }

    fn end(&mut self, node: NodeId, at_ms: u64) {
        let deaf_ms = self.excuse(node, at_ms);
        self.holders.remove(&node);
        let heard_ms = self.heard.remove(&node);
        self.ended.entry(node).or_default().push(Ended { at_ms, heard_ms, deaf_ms });
    }
}

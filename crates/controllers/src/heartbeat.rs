//! Tracks node liveness with one deadline per node and reports only changes. See `docs/design/scheduling.md`.

use std::collections::{BTreeMap, BTreeSet};

use model::id::NodeId;

/// The keys `server.min_heartbeat_ttl`, `heartbeat_grace` and `failover_heartbeat_ttl`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct HeartbeatTimes {
    /// The heartbeat TTL given to nodes.
    pub ttl_ms: u64,
    /// How long beyond that a connected node may be silent.
    pub grace_ms: u64,
    /// How long a node has to connect again: after its connection ended, and after a change of leader.
    pub failover_ms: u64,
}

impl HeartbeatTimes {
    /// How long a connected node may be silent, ms.
    fn silence_ms(self) -> u64 {
        self.ttl_ms + self.grace_ms
    }
}

/// A node status change for the leader to write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeartbeatEffect {
    /// The node missed its deadline.
    Down(NodeId),
    /// A node that was down has sent a heartbeat.
    Back(NodeId),
}

/// The deadlines of all nodes.
#[derive(Debug, Default)]
pub struct Heartbeats {
    times: HeartbeatTimes,
    deadline: BTreeMap<NodeId, u64>,
    by_deadline: BTreeSet<(u64, NodeId)>,
    down: BTreeSet<NodeId>,
}

impl Heartbeats {
    /// A new leader gives every ready node the failover time.
    pub fn new(
        times: HeartbeatTimes,
        ready: impl Iterator<Item = NodeId>,
        down: impl Iterator<Item = NodeId>,
        now_ms: u64,
    ) -> Self {
        let mut heartbeats = Heartbeats { times, down: down.collect(), ..Heartbeats::default() };
        for node in ready {
            heartbeats.set(node, now_ms + times.failover_ms);
        }
        heartbeats
    }

    /// A node registered, or its status was written.
    pub fn note(&mut self, node: NodeId, down: bool, now_ms: u64) {
        if down {
            self.clear(node);
            self.down.insert(node);
        } else if self.down.remove(&node) || !self.deadline.contains_key(&node) {
            self.set(node, now_ms + self.times.failover_ms);
        }
    }

    /// A server heard from a node.
    pub fn alive(&mut self, node: NodeId, now_ms: u64) -> Option<HeartbeatEffect> {
        if self.down.contains(&node) {
            return Some(HeartbeatEffect::Back(node));
        }
        if self.deadline.contains_key(&node) {
            self.set(node, now_ms + self.times.silence_ms());
        }
        None
    }

    /// Gives a node whose connection closed at `at_ms` the failover time, because its tasks keep running.
    ///
    /// A node that was already silent for half its limit gets no more time: then keepalive closed the connection, not
    /// a restarting agent.
    pub fn ended(&mut self, node: NodeId, at_ms: u64) {
        let Some(&deadline) = self.deadline.get(&node) else { return };
        if deadline >= at_ms + self.times.silence_ms() / 2 {
            self.set(node, deadline.max(at_ms + self.times.failover_ms));
        }
    }

    /// A node was removed.
    pub fn forget(&mut self, node: NodeId) {
        self.clear(node);
        self.down.remove(&node);
    }

    /// Returns expired nodes, repeating each until its status is written.
    pub fn tick(&mut self, now_ms: u64) -> Vec<HeartbeatEffect> {
        let mut due = Vec::new();
        while let Some(&(at, node)) = self.by_deadline.first().filter(|(at, _)| *at <= now_ms) {
            self.by_deadline.remove(&(at, node));
            due.push(node);
        }
        for &node in &due {
            self.set(node, now_ms + self.times.grace_ms);
        }
        due.into_iter().map(HeartbeatEffect::Down).collect()
    }

    /// Extends all deadlines after the leader itself could not receive heartbeats.
    pub fn postpone(&mut self, now_ms: u64) {
        let nodes: Vec<_> = self.deadline.keys().copied().collect();
        for node in nodes {
            self.set(node, now_ms + self.times.failover_ms);
        }
    }

    fn set(&mut self, node: NodeId, at: u64) {
        self.clear(node);
        self.deadline.insert(node, at);
        self.by_deadline.insert((at, node));
    }

    fn clear(&mut self, node: NodeId) {
        if let Some(at) = self.deadline.remove(&node) {
            self.by_deadline.remove(&(at, node));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: u64) -> NodeId {
        NodeId(uuid::Uuid::from_u64_pair(0, number))
    }

    fn one_node(times: HeartbeatTimes) -> Heartbeats {
        Heartbeats::new(times, [node(1)].into_iter(), [].into_iter(), 0)
    }

    #[test]
    fn silence_marks_a_node_down_and_a_heartbeat_revives_it() {
        let mut beats = one_node(HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 });
        assert!(beats.tick(29_999).is_empty());
        assert_eq!(beats.alive(node(1), 29_999), None);
        assert!(beats.tick(39_998).is_empty());
        assert_eq!(beats.tick(39_999), [HeartbeatEffect::Down(node(1))]);
        beats.note(node(1), true, 39_999);
        assert!(beats.tick(100_000).is_empty());
        assert_eq!(beats.alive(node(1), 100_000), Some(HeartbeatEffect::Back(node(1))));
    }

    #[test]
    fn a_node_whose_connection_ended_has_time_to_come_back() {
        let mut beats = one_node(HeartbeatTimes { ttl_ms: 1_000, grace_ms: 1_000, failover_ms: 30_000 });
        beats.alive(node(1), 1_000);
        beats.ended(node(1), 1_300);
        assert!(beats.tick(31_299).is_empty());
        assert_eq!(beats.tick(31_300), [HeartbeatEffect::Down(node(1))]);
    }

    #[test]
    fn a_connection_that_ends_because_of_silence_gives_no_time() {
        let mut beats = one_node(HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 });
        beats.alive(node(1), 1_000);
        beats.ended(node(1), 9_000);
        assert_eq!(beats.tick(11_000), [HeartbeatEffect::Down(node(1))]);
    }
}

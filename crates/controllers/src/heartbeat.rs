//! Tracks node liveness with one deadline per node and reports only changes. See `docs/internals/overload.md`.

mod mass_silence;

use std::collections::{BTreeMap, BTreeSet};

use model::id::NodeId;
use sorting::Inserted;

use self::mass_silence::MassSilence;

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
    /// Since when each node with a deadline has been silent.
    heard: BTreeMap<NodeId, u64>,
    by_deadline: BTreeSet<(u64, NodeId)>,
    down: BTreeSet<NodeId>,
    mass_silence: Option<MassSilence>,
    /// Nodes that an earlier leader has marked down lately, and until when they count towards a mass silence.
    inherited: (BTreeSet<NodeId>, u64),
}

impl Heartbeats {
    /// A new leader gives every ready node the failover time, and never less than it needs for its next heartbeat.
    pub fn new(
        times: HeartbeatTimes,
        ready: impl Iterator<Item = NodeId>,
        down: impl Iterator<Item = NodeId>,
        now_ms: u64,
    ) -> Self {
        let mut heartbeats = Heartbeats { times, down: down.inserted(), ..Heartbeats::default() };
        for node in ready {
            heartbeats.renew(node, now_ms, times.failover_ms.max(times.silence_ms()));
        }
        heartbeats
    }

    /// A node registered, or its status was written.
    pub fn note(&mut self, node: NodeId, down: bool, now_ms: u64) {
        if down {
            self.clear(node);
            self.down.insert(node);
        } else if self.down.remove(&node) || !self.deadline.contains_key(&node) {
            self.renew(node, now_ms, self.times.failover_ms);
        }
    }

    /// A server heard from a node.
    pub fn alive(&mut self, node: NodeId, now_ms: u64) -> Option<HeartbeatEffect> {
        if self.down.contains(&node) {
            return Some(HeartbeatEffect::Back(node));
        }
        if self.deadline.contains_key(&node) {
            self.renew(node, now_ms, self.times.silence_ms());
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

    /// The nodes whose deadline has passed.
    pub fn overdue(&self, now_ms: u64) -> Vec<NodeId> {
        self.by_deadline.iter().take_while(|(at, _)| *at <= now_ms).map(|(_, node)| *node).collect()
    }

    /// Takes `deaf_ms` off a node's silence, because the servers could not have heard it for that long.
    pub fn excuse(&mut self, node: NodeId, deaf_ms: u64) {
        if let (Some(&deadline), Some(heard)) = (self.deadline.get(&node), self.heard.get_mut(&node)) {
            *heard += deaf_ms;
            self.set(node, deadline + deaf_ms);
        }
    }

    /// Returns the nodes to mark down, repeating each until its status is written. The limit during a mass silence does
    /// not hold for nodes that an operator has `given_up`.
    pub fn tick(&mut self, now_ms: u64, given_up: impl Fn(NodeId) -> bool) -> Vec<HeartbeatEffect> {
        let overdue = self.overdue(now_ms);
        let due = self.limit_mass_silence(overdue, now_ms, given_up);
        for &node in &due {
            self.set(node, now_ms + self.times.grace_ms);
        }
        due.into_iter().map(HeartbeatEffect::Down).collect()
    }

    /// Extends all deadlines after the leader itself could not receive heartbeats.
    pub fn postpone(&mut self, now_ms: u64) {
        for (node, deadline) in self.deadline.clone() {
            self.renew(node, now_ms, self.times.failover_ms.max(deadline.saturating_sub(now_ms)));
        }
    }

    fn renew(&mut self, node: NodeId, now_ms: u64, limit_ms: u64) {
        self.heard.insert(node, now_ms);
        self.set(node, now_ms + limit_ms);
    }

    fn set(&mut self, node: NodeId, at: u64) {
        if let Some(before) = self.deadline.insert(node, at) {
            self.by_deadline.remove(&(before, node));
        }
        self.by_deadline.insert((at, node));
    }

    fn clear(&mut self, node: NodeId) {
        self.heard.remove(&node);
        if let Some(at) = self.deadline.remove(&node) {
            self.by_deadline.remove(&(at, node));
        }
    }
}

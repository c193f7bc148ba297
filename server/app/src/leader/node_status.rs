//! Marks nodes down when they have been silent for too long, and ready when they are heard again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controllers::heartbeat::{HeartbeatEffect, Heartbeats};
use futures::FutureExt;
use model::node::NodeEvent;
use model::{Node, NodeId, NodeStatus};
use sorting::Inserted;
use state::{Command, State};
use tokio::task::{AbortHandle, JoinSet};

use crate::App;
use crate::metrics::timers;

/// If the leader lacks a quorum for longer than this, all nodes get time to reconnect afterwards.
const CUT_OFF: Duration = Duration::from_millis(1_500);
/// A mass silence marks all of its nodes down within this time.
const MASS_SILENCE_SECONDS: i64 = 20 * 60;

/// The liveness of all nodes during one tenure.
pub(super) struct NodeStatuses {
    app: Arc<App>,
    tenure: u64,
    heartbeats: Heartbeats,
    /// The quorum was lost for a while, and the deadlines have not yet been extended.
    cut_off: bool,
    /// Nodes with a write under way. Each has one at most, so slow commits do not make more commands.
    writing: BTreeMap<NodeId, AbortHandle>,
    writes: JoinSet<()>,
}

impl NodeStatuses {
    pub(super) fn new(app: Arc<App>, tenure: u64, state: &State) -> Self {
        app.leader.liveness.clear();
        let ids =
            |down: bool| state.nodes().filter(move |node| node.is_unreachable() == down).map(|node| node.id);
        let mut heartbeats = Heartbeats::new(app.options.heartbeats, ids(false), ids(true), app.now_ms());
        let since = app.clock.now_ns() / 1_000_000_000 - MASS_SILENCE_SECONDS;
        let lately = state.nodes().filter(|node| node.is_unreachable() && node.status_updated_at >= since);
        heartbeats.inherit(lately.map(|node| node.id).inserted(), app.now_ms());
        NodeStatuses {
            app,
            tenure,
            heartbeats,
            cut_off: false,
            writing: BTreeMap::new(),
            writes: JoinSet::new(),
        }
    }

    /// Follows a write of a node.
    pub(super) fn note(&mut self, node: &Node) {
        self.heartbeats.note(node.id, node.is_unreachable(), self.app.now_ms());
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.heartbeats.forget(node);
    }

    /// Takes in the servers' reports, and writes the changes that they call for.
    pub(super) fn tick(&mut self, now_ms: u64) {
        while self.writes.try_join_next().is_some() {}
        self.writing.retain(|_, write| !write.is_finished());
        let signs = self.app.leader.liveness.take(now_ms);
        if signs.deaf_ms > 0 {
            let state = self.app.state();
            let absent = |node: &NodeId| {
                self.app.leader.liveness.holder(*node).is_none() && !signs.ended.contains_key(node)
            };
            for node in state.nodes().map(|node| node.id).filter(absent) {
                self.heartbeats.excuse(node, signs.deaf_ms);
            }
        }
        for (node, ended) in signs.ended {
            self.heartbeats.excuse(node, ended.deaf_ms);
            self.heartbeats.ended(node, ended.at_ms);
        }
        let back: Vec<_> =
            signs.heard.iter().filter_map(|node| self.heartbeats.alive(*node, now_ms)).collect();
        for effect in back.into_iter().chain(self.silent_nodes(now_ms)) {
            self.write(effect);
        }
    }

    /// True while more than half of the nodes are silent.
    pub(super) fn doubts_itself(&self) -> bool {
        self.heartbeats.doubts_itself()
    }

    /// Returns the nodes that missed their heartbeat. A leader without a quorum returns none, because it gets no
    /// reports from other servers and agents cannot register. Once the quorum is back, nodes get time to reconnect.
    fn silent_nodes(&mut self, now_ms: u64) -> Vec<HeartbeatEffect> {
        let without_majority = self.app.raft.last_contact();
        if !without_majority.is_zero() {
            self.cut_off |= without_majority > CUT_OFF;
            return Vec::new();
        }
        if std::mem::take(&mut self.cut_off) {
            self.heartbeats.postpone(now_ms);
        }
        for node in self.heartbeats.overdue(now_ms) {
            self.heartbeats.excuse(node, self.app.leader.liveness.excuse(node, now_ms));
        }
        let doubted = self.doubts_itself();
        let state = self.app.state();
        let silent = self.heartbeats.tick(now_ms, |node| is_given_up(&state, node));
        match (doubted, self.doubts_itself()) {
            (false, true) => tracing::error!(
                "more than half of the nodes are silent; the fault may be this server's or the network's, so it \
                 marks only a hundredth of the nodes down every ten seconds"
            ),
            (true, false) => tracing::info!("silent nodes are marked down without a limit again"),
            _ => {}
        }
        silent
    }

    fn write(&mut self, effect: HeartbeatEffect) {
        let (node_id, status, message) = match effect {
            HeartbeatEffect::Down(node) => (node, NodeStatus::Down, "Node heartbeat missed"),
            HeartbeatEffect::Back(node) => (node, NodeStatus::Ready, "Node reregistered by heartbeat"),
        };
        if self.writing.contains_key(&node_id) {
            return;
        }
        let (subsystem, seed) = ("Cluster".to_owned(), self.app.seed());
        let event = NodeEvent { message: message.to_owned(), subsystem, ..NodeEvent::default() };
        let command = Command::SetNodeStatus { tenure: self.tenure, node_id, status, event, seed };
        let app = self.app.clone();
        let write = self.writes.spawn(
            async move {
                // Without a quorum, the command could wait in the log and commit when it is outdated. The controller
                // retries.
                if let Ok(Ok(_)) = tokio::time::timeout(CUT_OFF, app.raft.read_barrier()).await {
                    let name = app.state().node(node_id).map(|node| node.name.clone()).unwrap_or_default();
                    match status {
                        NodeStatus::Ready => {
                            tracing::info!(node = %node_id, name, status = "ready", "{message}")
                        }
                        _ => tracing::warn!(node = %node_id, name, status = status.as_str(), "{message}"),
                    }
                    let _timing = (status == NodeStatus::Down).then(|| timers::NODE_DOWN.start());
                    super::tenure::commit(app, command, "write a node's status").await;
                }
            }
            .boxed(),
        );
        self.writing.insert(node_id, write);
    }
}

/// True if an operator has taken the node out of service, and an allocation that has to leave it has not ended. Its
/// replacement waits until the node is down.
fn is_given_up(state: &State, node: NodeId) -> bool {
    let out_of_service = |node: &Arc<Node>| node.eligibility == model::node::Eligibility::Ineligible;
    state.node(node).is_some_and(out_of_service)
        && state.allocs_of_node(node).any(|alloc| alloc.terminal() && alloc.occupies())
}

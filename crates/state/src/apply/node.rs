//! Node registration, status and eligibility.

use model::condition::ConditionKind;
use model::id::NodeId;
use model::injected_faults::{self, Bug};
use model::machine::MachineRefusal;
use model::node::class::computed_class;
use model::node::{Eligibility, NODE_EVENTS_MAX, NodeEvent};
use model::resources::ports::readdressed;
use model::{Allocation, ClientStatus, Node, NodeStatus, TaskGroup};
use sorting::Inserted;

use super::Tx;
use crate::Rule;
use crate::command::Seed;
use crate::outcome::answer::Answer;
use crate::outcome::{Outcome, Refusal};
use crate::state::State;

impl Tx<'_> {
    pub(super) fn register_node(&mut self, node: &Node, seed: Seed) -> Outcome {
        // The server that has admitted the agent may not have applied the removal yet.
        if self.state.removed_key(node.id).is_some() && self.has_rule(Rule::RemovedMachinesRegisterNoNode) {
            return Outcome::Refused(MachineRefusal::RemovedKey.into());
        }
        let old = self.state.node(node.id).cloned();
        if old.as_ref().is_some_and(|old| old.secret_hash != node.secret_hash) {
            return Outcome::Refused(Refusal::WrongNodeSecret);
        }
        let mut fresh = self.state.registered(old.as_deref(), node);
        let holders = old.as_ref().and_then(|old| old.holder.as_ref()).zip(fresh.holder.as_ref());
        if holders.is_some_and(|(old, new)| ![new.run, new.follows].contains(&old.run)) {
            return Outcome::Refused(Refusal::NodeIsHeld);
        }
        if let Some(old) = old.as_deref().filter(|old| unchanged(old, &fresh)) {
            // An agent that has only restarted gives the scheduler nothing to do.
            if old.holder != fresh.holder {
                self.put_node(Node { holder: fresh.holder, ..old.clone() });
            }
            return Outcome::Done;
        }
        let is_readdressed =
            old.as_ref().is_some_and(|old| old.resources.networks != fresh.resources.networks);
        fresh.owes_inventory |= old.is_none() && self.state.asks_strangers(self.now_ns);
        fresh.status_updated_at = self.now_ns / 1_000_000_000;
        let message = match &old {
            Some(old) if old.status == NodeStatus::Ready => None,
            Some(_) => Some("Node reregistered by heartbeat"),
            None => Some(NodeEvent::REGISTERED),
        };
        if let Some(message) = message {
            self.note_node_event(
                &mut fresh,
                NodeEvent { message: message.into(), subsystem: "Cluster".into(), ..NodeEvent::default() },
            );
        }
        if old.as_ref().and_then(|old| old.faults.cannot_write()) != fresh.faults.cannot_write() {
            let message = fresh.faults.cannot_write().unwrap_or("Node can start tasks again");
            let event =
                NodeEvent { message: message.into(), subsystem: "Storage".into(), ..NodeEvent::default() };
            self.note_node_event(&mut fresh, event);
        }
        let (id, was_ending) = (fresh.id, old.is_some_and(|old| old.shutdown_drain.is_some()));
        let is_news = was_ending != fresh.shutdown_drain.is_some();
        self.put_node(fresh);
        if is_readdressed && self.has_rule(Rule::PortsFollowTheAddress) {
            self.move_ports(id);
        }
        if is_news {
            self.follow_shutdown(id, seed);
        }
        // A node that was down may still run allocations that were marked lost, and a new node needs system jobs.
        self.evaluate_node(id, seed);
        Outcome::Done
    }

    /// The agent restarts the tasks for their new address. That would waste batch work, and older agents do not do it.
    pub(super) fn move_ports(&mut self, id: NodeId) {
        let node =
            self.state.node(id).filter(|node| node.feature_level() >= model::FeatureLevel::RELEASE_0_4);
        let Some(node) = node.cloned() else { return };
        // The change would make the backup's rows look newer than what the node knows.
        if node.owes_inventory && self.has_rule(Rule::PortsMoveAfterTheInventory) {
            return;
        }
        let lasting = self
            .state
            .allocs_of_node(id)
            .filter(|alloc| !alloc.terminal() && !alloc.job.kind.runs_to_completion());
        for old in lasting.cloned().collect::<Vec<_>>() {
            let Some(ports) = old.group().and_then(|group| readdressed(&old.resources.ports, group, &node))
            else {
                continue;
            };
            let mut alloc = Allocation { modify_time_ns: self.now_ns, ..Allocation::clone(&old) };
            alloc.resources.ports = ports.into();
            if self.state.node_takes(&node, &[alloc.id].into(), [&alloc.resources].into_iter()).is_ok() {
                self.put_alloc(alloc, true);
            }
        }
    }

    pub(super) fn set_node_status(
        &mut self,
        tenure: u64,
        id: NodeId,
        status: NodeStatus,
        event: &NodeEvent,
        seed: Seed,
    ) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        let Some(node) = self.state.node(id) else {
            return Outcome::Refused(Refusal::UnknownNode);
        };
        let status =
            if status == NodeStatus::Down { self.status_after_missed_heartbeat(node) } else { status };
        if node.status == status {
            return Outcome::Done;
        }
        let mut node = Node { status, status_updated_at: self.now_ns / 1_000_000_000, ..(**node).clone() };
        if node.is_unreachable() {
            node.last_missed_heartbeat_index = self.index;
        }
        self.note_node_event(&mut node, event.clone());
        self.put_node(node);
        self.evaluate_node(id, seed);
        Outcome::Done
    }

    /// The status after a missed heartbeat: disconnected if an allocation on the node tolerates that, otherwise down.
    fn status_after_missed_heartbeat(&self, node: &Node) -> NodeStatus {
        let waits = |alloc: &Allocation| {
            let alive = matches!(alloc.client_status, ClientStatus::Running | ClientStatus::Unknown);
            let since_ns = alloc.unknown_since_ns().filter(|_| self.has_rule(Rule::DisconnectedNodesGoDown));
            let in_time =
                |limit_ns| since_ns.is_none_or(|since_ns| self.now_ns.saturating_sub(since_ns) < limit_ns);
            alive
                && !alloc.terminal()
                && alloc.group().and_then(TaskGroup::lost_after_ns).is_some_and(in_time)
        };
        let mut allocs = self.state.allocs_of_node(node.id);
        if allocs.any(|alloc| waits(alloc)) { NodeStatus::Disconnected } else { NodeStatus::Down }
    }

    /// A disconnected node is down once no allocation waits for its return.
    pub(super) fn settle_absent_nodes(&mut self) {
        let mut ids = std::mem::take(&mut self.absent);
        ids.sort_unstable();
        ids.dedup();
        for id in ids.into_iter().filter(|_| !injected_faults::is_active(Bug::DisconnectedForEver)) {
            let disconnected = self.state.node(id).filter(|node| node.status == NodeStatus::Disconnected);
            let Some(node) =
                disconnected.filter(|node| self.status_after_missed_heartbeat(node) == NodeStatus::Down)
            else {
                continue;
            };
            let mut node = Node {
                status: NodeStatus::Down,
                status_updated_at: self.now_ns / 1_000_000_000,
                ..(**node).clone()
            };
            let (message, subsystem) =
                ("Node is down: no allocation waits for its return".into(), "Cluster".into());
            self.note_node_event(&mut node, NodeEvent { message, subsystem, ..NodeEvent::default() });
            self.put_node(node);
        }
    }

    pub(super) fn set_node_eligibility(
        &mut self,
        id: NodeId,
        eligibility: Eligibility,
        seed: Seed,
    ) -> Outcome {
        let Some(node) = self.state.node(id) else {
            return Outcome::Refused(Refusal::UnknownNode);
        };
        if node.drain.is_some() && eligibility == Eligibility::Eligible {
            return Outcome::Refused(Refusal::NodeIsDraining);
        }
        if node.eligibility == eligibility {
            return Outcome::Operated(Answer::Node { eval_ids: Vec::new(), node_modify_index: 0 });
        }
        let mut node = Node { eligibility, ..(**node).clone() };
        let eligible = eligibility == Eligibility::Eligible;
        let message = if eligible { NodeEvent::ELIGIBLE } else { NodeEvent::INELIGIBLE }.to_owned();
        self.note_node_event(
            &mut node,
            NodeEvent { message, subsystem: "Cluster".into(), ..NodeEvent::default() },
        );
        self.put_node(node);
        // Making a node ineligible does not affect its allocations.
        let eval_ids = match eligibility {
            Eligibility::Eligible => self.evaluate_node(id, seed),
            Eligibility::Ineligible => {
                self.evaluate_system_rollouts(id, seed);
                Vec::new()
            }
        };
        Outcome::Operated(Answer::Node { eval_ids, node_modify_index: 0 })
    }

    pub(super) fn note_node_event(&self, node: &mut Node, event: NodeEvent) {
        node.events.push(NodeEvent { time_ns: self.now_ns, create_index: self.index, ..event });
        let excess = node.events.len().saturating_sub(NODE_EVENTS_MAX);
        node.events.drain(..excess);
    }
}

impl State {
    /// True if registering `node` would change nothing: it is known by this secret, ready, and described the same.
    pub fn has_registered(&self, node: &Node) -> bool {
        self.node(node.id).is_some_and(|old| {
            let fresh = self.registered(Some(old), node);
            old.holder == fresh.holder && unchanged(old, &fresh)
        })
    }

    /// What older servers would drop is left out below its feature level.
    fn registered(&self, old: Option<&Node>, node: &Node) -> Node {
        let completed = old.filter(|_| self.has_rule(Rule::UnreadableVolumesStay));
        let completed = completed.and_then(|old| with_unreadable_volumes(old, node));
        let mut fresh = with_kept_fields(old, completed.as_ref().unwrap_or(node));
        if self.has_rule(Rule::JobsBringVolumes) {
            fresh.claim_found_volumes(old);
        }
        if self.has_rule(Rule::NodesShowTheirVersion) {
            fresh.show_version();
        }
        if !self.has_rule(Rule::NodesHaveOneHolder) {
            fresh.holder = None;
        }
        if !self.has_rule(Rule::FilesBindMembers) {
            fresh.filled_volumes.clear();
        }
        if !self.has_rule(Rule::VolumesAreStored) {
            (fresh.csi_controllers, fresh.csi_nodes) = Default::default();
        }
        if !self.has_rule(Rule::NodesLimitTheirWork) {
            fresh.faults.set(ConditionKind::CannotWrite, None);
            fresh.shutdown_drain = None;
        } else if old.is_none() {
            fresh.eligibility = node.eligibility;
        }
        fresh
    }
}

/// `node` with the volumes of `old` whose records its agent cannot read, which it does not offer. `None` without any.
fn with_unreadable_volumes(old: &Node, node: &Node) -> Option<Node> {
    let mut completed = None;
    for volume in old.dynamic_volumes.values() {
        if node.faults.unreadable_volumes.contains(&volume.id)
            && !node.host_volumes.contains_key(&volume.name)
        {
            let volumes = &mut completed.get_or_insert_with(|| node.clone()).dynamic_volumes;
            volumes.entry(volume.name.clone()).or_insert_with(|| volume.clone());
        }
    }
    completed
}

/// The node as its agent describes it, with the fields that the servers keep.
fn with_kept_fields(old: Option<&Node>, node: &Node) -> Node {
    let mut fresh = Node {
        status: NodeStatus::Ready,
        status_description: String::new(),
        computed_class: computed_class(node),
        eligibility: Eligibility::Eligible,
        owes_inventory: old.is_some_and(|old| old.owes_inventory),
        events: Vec::new(),
        copies: Vec::new(),
        create_index: 0,
        ..node.clone()
    };
    let Some(old) = old else { return fresh };
    fresh.eligibility = old.eligibility;
    fresh.drain.clone_from(&old.drain);
    fresh.last_drain.clone_from(&old.last_drain);
    fresh.last_missed_heartbeat_index = old.last_missed_heartbeat_index;
    fresh.last_alloc_update_index = old.last_alloc_update_index;
    fresh.events.clone_from(&old.events);
    fresh.copies.clone_from(&old.copies);
    fresh.holder = fresh.holder.or_else(|| old.holder.clone());
    fresh.create_index = old.create_index;
    fresh.volume_claims = old.claims_kept_by(node);
    fresh
}

/// True if a repeated registration differs only in timestamps, or in its agent.
fn unchanged(old: &Node, fresh: &Node) -> bool {
    let plain = |node: &Node| Node {
        status_updated_at: 0,
        modify_index: 0,
        holder: None,
        drivers: node
            .drivers
            .iter()
            .map(|(name, info)| (name.clone(), model::node::DriverInfo { update_time_ns: 0, ..info.clone() }))
            .inserted(),
        ..node.clone()
    };
    plain(old) == plain(fresh)
}

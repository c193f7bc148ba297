//! A node in the overview.

use std::sync::Arc;

use model::condition::{Conditions, Fault, Subject};
use model::{Node, NodeId};
use scheduler::explain::{node_faults, node_state};
use state::State;

use crate::part::usage::Load;

/// A node with copies of the fields that lists filter and sort by.
pub(crate) struct NodeRow {
    pub(crate) id: NodeId,
    pub(crate) node: Arc<Node>,
    pub(crate) name: Box<str>,
    /// The name in lower case.
    pub(crate) searched: Box<str>,
    pub(crate) datacenter: Box<str>,
    pub(crate) pool: Box<str>,
    pub(crate) class: Box<str>,
    pub(crate) version: Box<str>,
    /// See [`node_state`].
    pub(crate) state: &'static str,
    faults: Vec<Fault>,
    pub(crate) is_unreachable: bool,
    pub(crate) has_volumes: bool,
    pub(crate) load: Load,
    pub(crate) last_event_ns: i64,
}

impl NodeRow {
    /// What is wrong with the node now, or `ready`.
    pub(crate) fn word(&self) -> &'static str {
        let failures = self.faults.iter().map(|fault| fault.kind).filter(|kind| !kind.is_warning());
        failures.min().map_or(self.state, |kind| kind.as_str())
    }

    /// Why the node needs attention, if it does.
    pub(crate) fn condition(&self, state: &State) -> Option<Conditions> {
        Conditions::present(state.condition(&Subject::Node(self.id)), self.faults.iter().cloned())
    }

    pub(super) fn of(state: &State, id: NodeId) -> Option<NodeRow> {
        let node = state.node(id)?;
        Some(NodeRow {
            id,
            node: node.clone(),
            name: node.name.as_str().into(),
            searched: node.name.to_lowercase().into(),
            datacenter: node.datacenter.as_str().into(),
            pool: node.node_pool.as_str().into(),
            class: node.node_class.as_str().into(),
            version: node.attributes.get("nomad.version").map_or("", String::as_str).into(),
            state: node_state(node),
            faults: node_faults(state, node),
            is_unreachable: node.is_unreachable(),
            has_volumes: !node.host_volumes.is_empty() || !node.dynamic_volumes.is_empty(),
            load: Load::of(state, node),
            last_event_ns: node.events.iter().map(|event| event.time_ns).max().unwrap_or(0),
        })
    }
}

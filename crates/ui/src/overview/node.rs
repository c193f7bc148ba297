//! A node in the overview.

use std::sync::Arc;

use model::condition::{Condition, ConditionKind, Subject};
use model::{Node, NodeId};
use scheduler::explain::{node_fault, node_state, with_stored};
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
    fault: Option<(ConditionKind, String)>,
    pub(crate) is_unreachable: bool,
    pub(crate) has_volumes: bool,
    pub(crate) load: Load,
    pub(crate) last_event_ns: i64,
}

impl NodeRow {
    /// What is wrong with the node now, or `ready`.
    pub(crate) fn word(&self) -> &'static str {
        self.fault.as_ref().map_or(self.state, |(kind, _)| kind.as_str())
    }

    /// Why the node needs attention, if it does.
    pub(crate) fn condition(&self, state: &State) -> Option<Condition> {
        with_stored(state, &Subject::Node(self.id), self.fault.clone())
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
            fault: node_fault(state, node),
            is_unreachable: node.is_unreachable(),
            has_volumes: !node.host_volumes.is_empty() || !node.dynamic_volumes.is_empty(),
            load: Load::of(state, node),
            last_event_ns: node.events.iter().map(|event| event.time_ns).max().unwrap_or(0),
        })
    }
}

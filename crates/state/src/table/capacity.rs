//! An index of each node's usage and of the ready nodes by class, so that the scheduler need not scan all nodes and
//! allocations. It is updated on every write and rebuilt on load, never stored.

mod by_load;

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;
use model::id::NodeId;
use model::resources::fit::ResourceAmount;
use model::resources::used::Used;
use model::{Allocation, Node};

use self::by_load::ByLoad;
pub use self::by_load::{BLOCK_NODES_MAX, Block, Blocks};
use super::nodes::Nodes;

/// The figures that the scheduler needs to shortlist a node without reading it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Slot {
    /// The node's total capacity for tasks.
    pub room: ResourceAmount,
    /// What its allocations leave of that. It is negative on an overcommitted node.
    pub free: ResourceAmount,
}

/// The ready nodes of one computed class.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Class {
    nodes: OrdMap<NodeId, Slot>,
    by_load: ByLoad,
}

impl Class {
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, &Slot)> {
        self.nodes.iter().map(|(id, slot)| (*id, slot))
    }

    pub fn slot(&self, node: NodeId) -> Option<&Slot> {
        self.nodes.get(&node)
    }

    /// The nodes in blocks of similar load. The cost follows the number of nodes that have changed since the last call.
    pub fn blocks(&self) -> Blocks {
        self.by_load.blocks_of(&self.nodes)
    }

    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Always false for a class in the state.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// A representative node, for checking what the class has in common.
    pub fn first(&self) -> Option<NodeId> {
        self.nodes.get_min().map(|(id, _)| *id)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Capacity {
    pub(crate) used: OrdMap<NodeId, Arc<Used>>,
    pub(crate) classes: OrdMap<Arc<str>, Class>,
}

impl Capacity {
    /// Builds the index from scratch.
    pub(crate) fn of<'a>(
        nodes: impl Iterator<Item = &'a Node>,
        allocs: impl Iterator<Item = &'a Allocation>,
    ) -> Self {
        let mut used: BTreeMap<NodeId, Used> = BTreeMap::new();
        for alloc in allocs.filter(|alloc| alloc.occupies()) {
            used.entry(alloc.node_id).or_default().add(&alloc.resources);
        }
        used.retain(|_, used| *used != Used::default());
        let used = used.into_iter().map(|(node, used)| (node, Arc::new(used))).collect();
        let mut capacity = Capacity { used, classes: OrdMap::new() };
        for node in nodes {
            capacity.change_node(None, Some(node));
        }
        capacity
    }

    /// Updates the index after an allocation was written or removed.
    pub(crate) fn change_alloc(&mut self, nodes: &Nodes, old: Option<&Allocation>, new: Option<&Allocation>) {
        let old = old.filter(|alloc| alloc.occupies());
        let new = new.filter(|alloc| alloc.occupies());
        let same = old.map(|alloc| &alloc.resources) == new.map(|alloc| &alloc.resources);
        let Some(node_id) = old.or(new).map(|alloc| alloc.node_id).filter(|_| !same) else {
            return;
        };
        let used = Arc::make_mut(self.used.entry(node_id).or_default());
        if let Some(old) = old {
            used.remove(&old.resources);
        }
        if let Some(new) = new {
            used.add(&new.resources);
        }
        let class =
            nodes.by_id.get(&node_id).filter(|node| node.ready()).map(|node| node.computed_class.as_str());
        if let Some(slot) = class
            .and_then(|class| self.classes.get_mut(class))
            .and_then(|class| class.nodes.get_mut(&node_id))
        {
            slot.free = slot.room.minus(used.room);
        }
        if *used == Used::default() {
            self.used.remove(&node_id);
        }
    }

    /// Updates the index after a node was written or removed.
    pub(crate) fn change_node(&mut self, old: Option<&Node>, new: Option<&Node>) {
        let (old, new) = (old.filter(|node| node.ready()), new.filter(|node| node.ready()));
        if let Some(old) = old
            && new.is_none_or(|new| new.computed_class != old.computed_class)
            && let Some(class) = self.classes.get_mut(old.computed_class.as_str())
        {
            class.nodes.remove(&old.id);
            if class.is_empty() {
                self.classes.remove(old.computed_class.as_str());
            }
        }
        if let Some(new) = new {
            let used = self.used.get(&new.id).map_or(ResourceAmount::default(), |used| used.room);
            let room = ResourceAmount::of_node(new);
            let slot = Slot { room, free: room.minus(used) };
            let class = new.computed_class.as_str();
            if !self.classes.contains_key(class) {
                self.classes.insert(class.into(), Class::default());
            }
            if let Some(class) = self.classes.get_mut(class) {
                class.nodes.insert(new.id, slot);
            }
        }
    }
}

//! The cluster as it will be after the moves that are planned so far.

use std::borrow::Cow;
use std::collections::BTreeMap;

use model::resources::used::Used;
use model::{AllocId, AllocatedResources, Allocation, NodeId};
use state::State;

use super::Move;

pub(super) struct Board<'a> {
    pub(super) state: &'a State,
    /// A move that a later one of the same allocation has replaced leaves a gap.
    moves: Vec<Option<Move>>,
    /// For each allocation with a move: its place in `moves`, its new node and its resources there.
    moved: BTreeMap<AllocId, (usize, NodeId, AllocatedResources)>,
    /// The place in `moves` of the last move to each node.
    last_arrival: BTreeMap<NodeId, usize>,
    changed: BTreeMap<NodeId, Used>,
}

impl<'a> Board<'a> {
    pub(super) fn new(state: &'a State) -> Self {
        let (moves, moved, last_arrival, changed) = Default::default();
        Board { state, moves, moved, last_arrival, changed }
    }

    pub(super) fn node_of(&self, alloc: &Allocation) -> NodeId {
        self.moved.get(&alloc.id).map_or(alloc.node_id, |(_, node, _)| *node)
    }

    pub(super) fn used(&self, node: NodeId) -> Cow<'_, Used> {
        let known = self.changed.get(&node).or_else(|| self.state.used_of_node(node));
        known.map_or_else(Cow::default, Cow::Borrowed)
    }

    /// False if the allocation has a move already, and a later one counts on the room that it leaves.
    pub(super) fn may_move(&self, alloc: &Allocation) -> bool {
        let arrival = self.last_arrival.get(&alloc.node_id);
        self.moved.get(&alloc.id).is_none_or(|(at, ..)| arrival.is_none_or(|arrival| arrival < at))
    }

    /// An allocation moves once, straight to the last node that is found for it.
    pub(super) fn add(&mut self, mut planned: Move, resources: AllocatedResources) {
        let (alloc, to) = (planned.alloc.clone(), planned.to);
        let (from, held) = match self.moved.remove(&alloc.id) {
            Some((at, node, held)) => {
                planned.reason = self.moves[at].take().map_or(planned.reason, |first| first.reason);
                (node, held)
            }
            None => (alloc.node_id, alloc.resources.clone()),
        };
        self.used_mut(from).remove(&held);
        if to == alloc.node_id {
            return self.used_mut(to).add(&alloc.resources);
        }
        self.used_mut(to).add(&resources);
        self.last_arrival.insert(to, self.moves.len());
        self.moved.insert(alloc.id, (self.moves.len(), to, resources));
        self.moves.push(Some(planned));
    }

    pub(super) fn into_moves(self) -> Vec<Move> {
        self.moves.into_iter().flatten().collect()
    }

    fn used_mut(&mut self, node: NodeId) -> &mut Used {
        self.changed.entry(node).or_insert_with(|| self.state.used_of_node(node).cloned().unwrap_or_default())
    }
}

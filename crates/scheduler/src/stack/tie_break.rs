//! Decides between nodes of equal score, in another order for each evaluation.
//!
//! A large cluster is cut into sectors by the first bits of the node ids. The seed orders the sectors, and a hash orders
//! the nodes within one. With the hash alone, a search would have to read all equal nodes to find the first.

use model::id::{NodeId, Seed};
use state::table::capacity::BLOCK_NODES_MAX;

#[derive(Debug, Clone, Copy)]
pub(super) struct TieBreak {
    seed: (u64, u64),
    /// The bits that order the nodes within a sector.
    within: u64,
}

impl TieBreak {
    /// For a choice among this many nodes.
    pub(super) fn new(seed: Seed, nodes: usize) -> Self {
        let sector_bits = (nodes / BLOCK_NODES_MAX).max(1).ilog2();
        TieBreak { seed: seed.0.as_u64_pair(), within: u64::MAX >> sector_bits }
    }

    /// The node with the higher number wins.
    pub(super) fn of(self, id: NodeId) -> u64 {
        let (high, low) = id.0.as_u64_pair();
        let hash =
            (high ^ self.seed.0).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29) ^ low ^ self.seed.1;
        self.sector(id) | hash & self.within
    }

    /// No node with an id from `first` to `last` has a higher number.
    pub(super) fn at_most(self, first: NodeId, last: NodeId) -> u64 {
        if self.sector(first) <= self.sector(last) { self.sector(last) | self.within } else { u64::MAX }
    }

    fn sector(self, id: NodeId) -> u64 {
        (id.0.as_u64_pair().0 & !self.within).wrapping_add(self.seed.0 & !self.within)
    }
}

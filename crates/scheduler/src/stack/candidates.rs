//! A compact array of the feasible nodes, with the capacity that this evaluation has left on each.

use std::collections::BTreeMap;
use std::ops::{Index, IndexMut, Range};

use model::Node;
use model::id::{NodeId, Seed};
use model::resources::fit::ResourceAmount;
use state::table::capacity::{Class, Slot};

/// A computed node class within the job's pool and datacenters.
pub(super) struct NodeClass<'a> {
    pub(super) name: &'a str,
    pub(super) members: &'a Class,
    /// A representative node, on which class-wide constraints are checked.
    pub(super) node: &'a Node,
}

/// A feasible node. Keep this small: there can be one for every node of the cluster.
#[derive(Debug, Clone)]
pub(super) struct Candidate<'a> {
    pub(super) id: NodeId,
    slot: &'a Slot,
    pub(super) free: ResourceAmount,
    /// Decides between nodes of equal score.
    pub(super) tie_break: u64,
    /// Affinity score; 0 when no affinity applies.
    pub(super) affinity: f64,
    class: u32,
    attribute_group: u32,
    /// Number of the task group's allocations on the node.
    pub(super) colocated: u32,
    /// `distinct_hosts` excludes the node.
    pub(super) occupied: bool,
    /// A resource other than CPU, memory and disk is exhausted.
    pub(super) exhausted: bool,
    /// Incremented on each change, which invalidates older ranking entries.
    pub(super) stamp: u32,
}

impl<'a> Candidate<'a> {
    pub(super) fn new(id: NodeId, slot: &'a Slot, membership: Membership, affinity: f64, seed: Seed) -> Self {
        Candidate {
            id,
            slot,
            free: slot.room.minus(slot.used),
            tie_break: tie_break(id, seed),
            affinity,
            class: membership.class as u32,
            attribute_group: membership.attribute_group as u32,
            colocated: 0,
            occupied: false,
            exhausted: false,
            stamp: 0,
        }
    }

    /// The node's total capacity.
    pub(super) fn capacity(&self) -> ResourceAmount {
        self.slot.room
    }

    pub(super) fn class(&self) -> usize {
        self.class as usize
    }

    pub(super) fn attribute_group(&self) -> usize {
        self.attribute_group as usize
    }
}

/// Indexes of a node's class and attribute group. Both are below the number of nodes, so they fit into `u32`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Membership {
    pub(super) class: usize,
    pub(super) attribute_group: usize,
}

/// CPU, memory and disk that one allocation needs.
enum Asks {
    /// The same on every node.
    One(ResourceAmount),
    /// One value per candidate.
    Each(Vec<ResourceAmount>),
}

/// A pseudo-random number that is fixed for a node within one evaluation.
fn tie_break(id: NodeId, seed: Seed) -> u64 {
    let (high, low) = id.0.as_u64_pair();
    let (seed_high, seed_low) = seed.0.as_u64_pair();
    (high ^ seed_high).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29) ^ low ^ seed_low
}

/// Candidates ordered by class, then by node id.
pub(super) struct Candidates<'a> {
    list: Vec<Candidate<'a>>,
    asks: Asks,
    ranges: BTreeMap<usize, Range<usize>>,
}

impl<'a> Candidates<'a> {
    /// Reserves space for `most` candidates. `ask` is `None` when the need depends on the node.
    pub(super) fn new(most: usize, ask: Option<ResourceAmount>) -> Self {
        let asks = ask.map_or_else(|| Asks::Each(Vec::with_capacity(most)), Asks::One);
        Candidates { list: Vec::with_capacity(most), asks, ranges: BTreeMap::new() }
    }

    /// Adds the candidates of a class, which must be sorted by id.
    pub(super) fn extend(&mut self, class: usize, candidates: impl Iterator<Item = Candidate<'a>>) {
        let first = self.list.len();
        self.list.extend(candidates);
        self.ranges.insert(class, first..self.list.len());
    }

    /// Records the need on the next candidate to be added, if it depends on the node.
    pub(super) fn ask_next(&mut self, ask: ResourceAmount) {
        if let Asks::Each(asks) = &mut self.asks {
            asks.push(ask);
        }
    }

    /// CPU, memory and disk that one allocation needs on this candidate.
    pub(super) fn ask(&self, at: usize) -> ResourceAmount {
        match &self.asks {
            Asks::One(ask) => *ask,
            Asks::Each(asks) => asks[at],
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Candidate<'a>> {
        self.list.iter()
    }

    /// True when CPU, memory and disk suffice.
    pub(super) fn has_capacity(&self, at: usize) -> bool {
        self.list[at].free.lacking(self.ask(at)).is_none()
    }

    /// The index of a node; `None` if it is not a candidate.
    pub(super) fn find(&self, classes: &[NodeClass<'_>], node: &Node) -> Option<usize> {
        let class = find_class(classes, node)?;
        let range = self.ranges.get(&class)?.clone();
        let at = self.list[range.clone()].binary_search_by(|own| own.id.cmp(&node.id)).ok()?;
        Some(range.start + at)
    }
}

impl<'a> Index<usize> for Candidates<'a> {
    type Output = Candidate<'a>;

    fn index(&self, at: usize) -> &Self::Output {
        &self.list[at]
    }
}

impl IndexMut<usize> for Candidates<'_> {
    fn index_mut(&mut self, at: usize) -> &mut Self::Output {
        &mut self.list[at]
    }
}

/// The index of a node's class; `None` if the job may not use the class or the node is not ready.
pub(super) fn find_class(classes: &[NodeClass<'_>], node: &Node) -> Option<usize> {
    let at = classes.binary_search_by(|class| class.name.cmp(node.computed_class.as_str())).ok()?;
    node.ready().then_some(at)
}

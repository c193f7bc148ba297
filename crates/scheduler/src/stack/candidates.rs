//! A compact array of the feasible nodes, with the capacity that this evaluation has left on each.

use std::collections::BTreeMap;
use std::ops::{Index, IndexMut, Range};

use model::Node;
use model::id::NodeId;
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
pub(super) struct Candidate {
    pub(super) id: NodeId,
    /// The node's total capacity.
    pub(super) room: ResourceAmount,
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

impl Candidate {
    pub(super) fn new(id: NodeId, slot: Slot, traits: Traits, tie_break: u64) -> Self {
        Candidate {
            id,
            room: slot.room,
            free: slot.free,
            tie_break,
            affinity: traits.affinity,
            class: traits.class as u32,
            attribute_group: traits.attribute_group as u32,
            colocated: 0,
            occupied: false,
            exhausted: false,
            stamp: 0,
        }
    }

    pub(super) fn class(&self) -> usize {
        self.class as usize
    }

    pub(super) fn attribute_group(&self) -> usize {
        self.attribute_group as usize
    }
}

/// What a node's attributes mean for one task group. The indexes are below the number of nodes, so they fit into `u32`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Traits {
    pub(super) class: usize,
    pub(super) attribute_group: usize,
    /// Affinity score; 0 when no affinity applies.
    pub(super) affinity: f64,
}

/// CPU, memory and disk that one allocation needs.
enum Asks {
    /// The same on every node.
    One(ResourceAmount),
    /// One value per candidate.
    Each(Vec<ResourceAmount>),
}

pub(super) struct Candidates {
    list: Vec<Candidate>,
    asks: Asks,
    /// The places of the classes that were added whole.
    ranges: BTreeMap<usize, Range<usize>>,
    /// The places of the nodes that were added one by one.
    singles: BTreeMap<NodeId, usize>,
}

impl Candidates {
    /// Reserves space for `most` candidates. `ask` is `None` when the need depends on the node.
    pub(super) fn new(most: usize, ask: Option<ResourceAmount>) -> Self {
        let asks = ask.map_or_else(|| Asks::Each(Vec::with_capacity(most)), Asks::One);
        Candidates { list: Vec::with_capacity(most), asks, ranges: BTreeMap::new(), singles: BTreeMap::new() }
    }

    /// Adds one candidate of a class that is not added whole. Returns false if it is there already.
    pub(super) fn add(&mut self, candidate: Candidate) -> bool {
        let is_new = *self.singles.entry(candidate.id).or_insert(self.list.len()) == self.list.len();
        self.list.extend(is_new.then_some(candidate));
        is_new
    }

    /// Adds the candidates of a class, which must be sorted by id.
    pub(super) fn extend(&mut self, class: usize, candidates: impl Iterator<Item = Candidate>) {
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

    pub(super) fn iter(&self) -> impl Iterator<Item = &Candidate> {
        self.list.iter()
    }

    pub(super) fn len(&self) -> usize {
        self.list.len()
    }

    /// True when CPU, memory and disk suffice.
    pub(super) fn has_capacity(&self, at: usize) -> bool {
        self.list[at].free.lacking(self.ask(at)).is_none()
    }

    /// The index of a node of this class; `None` if it is not a candidate.
    pub(super) fn find(&self, class: usize, node: NodeId) -> Option<usize> {
        let Some(range) = self.ranges.get(&class) else { return self.singles.get(&node).copied() };
        let at = self.list[range.clone()].binary_search_by(|candidate| candidate.id.cmp(&node)).ok()?;
        Some(range.start + at)
    }
}

impl Index<usize> for Candidates {
    type Output = Candidate;

    fn index(&self, at: usize) -> &Self::Output {
        &self.list[at]
    }
}

impl IndexMut<usize> for Candidates {
    fn index_mut(&mut self, at: usize) -> &mut Self::Output {
        &mut self.list[at]
    }
}

/// The index of a node's class; `None` if the job may not use the class or the node is not ready.
pub(super) fn find_class(classes: &[NodeClass<'_>], node: &Node) -> Option<usize> {
    let at = classes.binary_search_by(|class| class.name.cmp(node.computed_class.as_str())).ok()?;
    node.ready().then_some(at)
}

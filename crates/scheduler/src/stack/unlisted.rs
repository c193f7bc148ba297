//! The feasible nodes that are not candidates yet. They are known only by the blocks that the state keeps them in.

use std::sync::Arc;

use model::resources::fit::ResourceAmount;
use state::table::capacity::{Block, Class, Slot};

use super::candidates::Traits;
use super::reasons::Exhaustion;

pub(super) struct Unlisted {
    /// By class, what its nodes have in common; `None` for a class that is infeasible or was listed at once.
    classes: Vec<Option<Traits>>,
    /// A block is `None` once its nodes are listed.
    blocks: Vec<Option<(Arc<Block>, Traits)>>,
    /// How many of these nodes lack CPU, memory or disk.
    exhaustion: Exhaustion,
    need: ResourceAmount,
}

impl Unlisted {
    /// One allocation has this `need` on every node.
    pub(super) fn new(need: ResourceAmount) -> Self {
        Unlisted { classes: Vec::new(), blocks: Vec::new(), exhaustion: Exhaustion::default(), need }
    }

    /// Adds a class, all of whose nodes are feasible. Classes must come in order.
    pub(super) fn add(&mut self, members: &Class, traits: Traits) {
        self.classes.resize(traits.class, None);
        self.classes.push(Some(traits));
        for block in members.blocks().iter() {
            if block.least.free.lacking(self.need) == block.most.free.lacking(self.need) {
                self.exhaustion.count(traits.class, block.most.free, self.need, block.nodes.len() as i64);
            } else {
                for (_, slot) in &block.nodes {
                    self.exhaustion.count(traits.class, slot.free, self.need, 1);
                }
            }
            self.blocks.push(Some((block.clone(), traits)));
        }
    }

    /// What the nodes of a class have in common, if that class was added.
    pub(super) fn traits_of(&self, class: usize) -> Option<Traits> {
        *self.classes.get(class)?
    }

    /// The blocks in which a node may have enough capacity, with their numbers.
    pub(super) fn promising(&self) -> impl Iterator<Item = (usize, &Block, Traits)> {
        let closed = (0..self.blocks.len())
            .filter_map(|number| self.block(number).map(|(block, traits)| (number, block, traits)));
        closed.filter(|(_, block, _)| block.most.free.lacking(self.need).is_none())
    }

    /// The block with this number, unless its nodes are listed.
    pub(super) fn block(&self, number: usize) -> Option<(&Block, Traits)> {
        self.blocks[number].as_ref().map(|(block, traits)| (&**block, *traits))
    }

    pub(super) fn need(&self) -> ResourceAmount {
        self.need
    }

    pub(super) fn block_count(&self) -> usize {
        self.blocks.len()
    }

    /// Removes a block, so that its nodes can be listed.
    pub(super) fn take(&mut self, number: usize) -> Option<(Arc<Block>, Traits)> {
        self.blocks[number].take()
    }

    /// Notes that a node has become a candidate.
    pub(super) fn forget(&mut self, class: usize, slot: Slot) {
        self.exhaustion.count(class, slot.free, self.need, -1);
    }

    pub(super) fn exhaustion(&self) -> Exhaustion {
        self.exhaustion.clone()
    }
}

//! The nodes of a class in blocks of similar load, so that the scheduler can judge a block without reading its nodes.
//!
//! Apply does not maintain this order, because only the leader needs it. Each request brings the last order up to date
//! from the difference between two snapshots. How the nodes are cut into blocks therefore depends on earlier
//! requests, and no decision may depend on it.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::id::NodeId;
use sorting::SliceOrder;

use super::Slot;

/// A block with more nodes is split.
pub const BLOCK_NODES_MAX: usize = 64;
/// If more than one node in this many has changed, sorting anew is quicker.
const SORT_FROM_ONE_IN: usize = 4;

/// All nodes of a class, each in one block.
pub type Blocks = Arc<Vec<Arc<Block>>>;

/// Nodes of similar size and load; at least one. Nodes with equal CPU and memory are in the order of their ids.
#[derive(Debug, Clone)]
pub struct Block {
    pub nodes: Vec<(NodeId, Slot)>,
    /// The smallest value of each figure among the nodes.
    pub least: Slot,
    /// The largest value of each figure among the nodes.
    pub most: Slot,
}

/// The last order that was asked for. All snapshots of a class share it.
#[derive(Clone, Default)]
pub(super) struct ByLoad(Arc<Mutex<(OrdMap<NodeId, Slot>, Blocks)>>);

impl ByLoad {
    pub(super) fn blocks_of(&self, nodes: &OrdMap<NodeId, Slot>) -> Blocks {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // A panic from here on leaves the valid order of no nodes.
        let (before, mut blocks) = std::mem::take(&mut *last);
        let changes_max = nodes.len().min(before.len()) / SORT_FROM_ONE_IN;
        let changes: Vec<_> = before.diff(nodes).take(changes_max + 1).collect();
        let is_fragmented = blocks.len() > 1 + 4 * nodes.len() / BLOCK_NODES_MAX;
        if changes.len() > changes_max || is_fragmented {
            blocks = Arc::new(sorted(nodes));
        } else {
            changes.into_iter().for_each(|change| follow(Arc::make_mut(&mut blocks), change));
        }
        *last = (nodes.clone(), blocks.clone());
        blocks
    }
}

/// It holds nothing that the nodes do not determine.
impl PartialEq for ByLoad {
    fn eq(&self, _: &ByLoad) -> bool {
        true
    }
}

impl Eq for ByLoad {}

impl fmt::Debug for ByLoad {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ByLoad")
    }
}

/// Nodes of about one size with about as much free CPU are neighbours, by their free memory.
fn place((id, Slot { room, free }): &(NodeId, Slot)) -> ([u32; 3], [i64; 4], NodeId) {
    // The exponent of a float and two more bits make four steps for each doubling.
    let rounded = |amount: i64| (amount.max(0) as f32).to_bits() >> 21;
    let similar = [room.cpu, room.memory_mb, free.cpu].map(rounded);
    (similar, [free.memory_mb, free.cpu, room.cpu, room.memory_mb], *id)
}

fn sorted(nodes: &OrdMap<NodeId, Slot>) -> Vec<Arc<Block>> {
    let mut all: Vec<_> = nodes.iter().map(|(id, slot)| (*id, *slot)).collect();
    all.order_by_cached_key(place);
    all.chunks(BLOCK_NODES_MAX * 3 / 4).map(Block::of).collect()
}

fn follow(blocks: &mut Vec<Arc<Block>>, change: DiffItem<'_, '_, NodeId, Slot>) {
    let (old, new) = match change {
        DiffItem::Add(id, slot) => (None, Some((id, slot))),
        DiffItem::Remove(id, slot) => (Some((id, slot)), None),
        DiffItem::Update { old, new } => (Some(old), Some(new)),
    };
    for (id, slot) in old.into_iter().chain(new) {
        toggle(blocks, (*id, *slot));
    }
}

/// Removes the node if it is at its place, and otherwise inserts it there.
fn toggle(blocks: &mut Vec<Arc<Block>>, node: (NodeId, Slot)) {
    let wanted = place(&node);
    let at = blocks.partition_point(|block| place(&block.nodes[0]) <= wanted).saturating_sub(1);
    let mut nodes = blocks.get(at).map(|block| block.nodes.clone()).unwrap_or_default();
    match nodes.binary_search_by_key(&wanted, place) {
        Ok(found) => drop(nodes.remove(found)),
        Err(gap) => nodes.insert(gap, node),
    }
    let size = if nodes.len() > BLOCK_NODES_MAX { nodes.len().div_ceil(2) } else { BLOCK_NODES_MAX };
    blocks.splice(at..blocks.len().min(at + 1), nodes.chunks(size).map(Block::of));
}

impl Block {
    fn of(nodes: &[(NodeId, Slot)]) -> Arc<Block> {
        let (mut least, mut most) = (nodes[0].1, nodes[0].1);
        for (_, Slot { room, free }) in nodes {
            least = Slot { room: least.room.min(*room), free: least.free.min(*free) };
            most = Slot { room: most.room.max(*room), free: most.free.max(*free) };
        }
        Arc::new(Block { nodes: nodes.to_vec(), least, most })
    }
}

//! The feasible nodes that lack the least capacity for a group.

use model::resources::Assigned;
use model::resources::fit::ResourceAmount;
use model::{AllocatedResources, NodeId, TaskGroup};
use sorting::{Inserted, SliceOrder};
use state::State;
use state::table::capacity::Slot;

use super::Nearest;

/// Number of almost-fitting nodes to list.
const NEAREST_MAX: usize = 5;

/// Ordered by the share of their capacity that is missing.
pub(super) fn nearest<'a>(
    state: &State,
    group: &TaskGroup,
    feasible: impl Iterator<Item = (NodeId, &'a Slot)>,
) -> Vec<Nearest> {
    let asked = ResourceAmount::of_alloc(&AllocatedResources::of_group(group, &Assigned::default()));
    // In millionths, so that their order needs no floating point.
    let share = |slot| -> i64 {
        shortages(asked, slot)
            .map(|(_, missing, all)| missing.saturating_mul(1_000_000) / all.max(1))
            .fold(0, i64::saturating_add)
    };
    let mut nodes: Vec<_> = feasible.map(|(id, slot)| ((share(slot), id), slot)).collect();
    if nodes.len() > NEAREST_MAX {
        nodes.select_nth_unstable_by_key(NEAREST_MAX, |(order, _)| *order);
        nodes.truncate(NEAREST_MAX);
    }
    nodes.order_by_key(|(order, _)| *order);
    let named = nodes.into_iter().filter_map(|((_, id), slot)| {
        let missing = shortages(asked, slot).map(|(name, missing, _)| (name.to_owned(), missing)).inserted();
        Some(Nearest { node_id: id.text(), node_name: state.node(id)?.name.clone(), missing })
    });
    named.collect()
}

/// Each dimension that a node lacks, how much is missing, and how much the node has in all.
fn shortages(
    asked: ResourceAmount,
    Slot { room, free }: &Slot,
) -> impl Iterator<Item = (&'static str, i64, i64)> {
    let dimensions = [
        ("cpu", asked.cpu - free.cpu, room.cpu),
        ("memory", asked.memory_mb - free.memory_mb, room.memory_mb),
        ("disk", asked.disk_mb - free.disk_mb, room.disk_mb),
    ];
    dimensions.into_iter().filter(|(_, missing, _)| *missing > 0)
}

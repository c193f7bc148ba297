//! Scores the node that an allocation already runs on.

use std::collections::BTreeSet;

use model::resources::fit::ResourceAmount;
use model::{AllocId, Allocation, Job, TaskGroup};
use state::State;

use super::affinity::Affinities;
use super::{anti_affinity, binpack};
use crate::stack::Settings;

/// How well the allocation's node suits the group now. Scores from the two placements would compare different clusters.
/// The group's `surplus` allocations will leave, so they do not count against their nodes.
pub(crate) fn score(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    alloc: &Allocation,
    surplus: &BTreeSet<AllocId>,
) -> f64 {
    let Some(node) = state.node(alloc.node_id) else { return f64::MIN };
    let room = ResourceAmount::of_node(node);
    let free = state.used_of_node(node.id).map_or(room, |used| room.minus(used.room));
    let siblings = state.allocs_of_node(node.id).filter(|other| {
        let of_group =
            other.job_id == job.id && other.namespace == job.namespace && other.task_group == group.name;
        of_group && other.name != alloc.name && !other.terminal() && !surplus.contains(&other.id)
    });
    binpack::score(Settings::of(state, job).algorithm, room, free)
        + Affinities::of(job, group).score(node).unwrap_or(0.0)
        + anti_affinity::score(u32::try_from(siblings.count()).unwrap_or(u32::MAX), group.count)
            .unwrap_or(0.0)
}

//! Says which data a move or a new version would leave on a node.

use std::collections::{BTreeMap, BTreeSet};

use model::job::{Data, Store};
use model::{Allocation, Job, Node, TaskGroup};
use sorting::Inserted;
use state::{Member, State};

use crate::feasible::NodeFilter;
use crate::reconcile::in_place_update::needs_replacing;

/// Number of a group's allocations that a plan looks at, because each look may read every node.
const LOOKS_MAX: usize = 8;

/// What a replacement on another node would lack, such as `host volume "db"`.
pub fn left_behind(alloc: &Allocation) -> Vec<String> {
    names(alloc, |_| true)
}

/// A warning for each group that the job's current version may separate from its data. It does not go by a plan's
/// placements, which cover only the first step of an update and choose among equal nodes by chance.
pub fn data_warnings(state: &State, job: &Job) -> Vec<String> {
    let mut by_group = BTreeMap::<&str, Vec<&Allocation>>::new();
    for alloc in state.allocs_of_job(&job.key()).filter(|alloc| !alloc.is_of(job) && !job.stop) {
        if alloc.next_allocation.is_nil() && !alloc.is_canary() {
            by_group.entry(&alloc.task_group).or_default().push(alloc);
        }
    }
    let live = state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal());
    let running: BTreeSet<&str> = live.map(|alloc| alloc.task_group.as_str()).inserted();
    let warnings = by_group.into_iter().filter_map(|(name, mut allocs)| {
        allocs.retain(|alloc| !alloc.terminal() || !running.contains(name));
        let mut allocs = allocs.into_iter().filter(|alloc| !names(alloc, may_move_away).is_empty());
        let Some(group) = job.group(name) else {
            let alloc = allocs.find(|alloc| !alloc.terminal())?;
            let (node, data) = (&alloc.node_name, names(alloc, may_move_away).join(", "));
            return Some(format!("Group {name:?} is removed. This data stays behind on {node}: {data}."));
        };
        let filter = std::cell::LazyCell::new(|| NodeFilter::new(state, job, group));
        let is_replaced = |alloc: &&Allocation| {
            alloc.terminal() || needs_replacing(alloc, job, group) || !filter.stays(alloc)
        };
        allocs
            .filter(is_replaced)
            .take(LOOKS_MAX)
            .find_map(|alloc| warning(state, job, group, &filter, alloc))
    });
    warnings.collect()
}

fn warning(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    filter: &NodeFilter<'_>,
    alloc: &Allocation,
) -> Option<String> {
    let index = alloc.index().filter(|_| group.count > 0)?;
    let bindings = Vec::from_iter(state.homes(job).bindings(Member::after(alloc, group)));
    let fits = |node: &Node| {
        node.ready()
            && bindings.iter().all(|binding| binding.allows(node))
            && filter.node(node)
            && group
                .host_volumes(index)
                .all(|(name, request)| node.offers_volume(&job.namespace, &name, request))
    };
    if !state.nodes().any(|node| node.id != alloc.node_id && fits(node)) {
        return None;
    }
    // A replacement returns to its sticky disk if it fits there, which it does unless it has grown.
    let size = |group: &TaskGroup| group.tasks.iter().map(|task| task.resources.clone()).collect::<Vec<_>>();
    let returns = state.node(alloc.node_id).is_some_and(|node| fits(node))
        && alloc.group().map(size) == Some(size(group));
    let data =
        names(alloc, |data| may_move_away(data) && !(returns && matches!(data.store, Store::Disk { .. })));
    (!data.is_empty()).then(|| {
        let (name, node, data) = (&alloc.name, &alloc.node_name, data.join(", "));
        format!("{name} may be replaced on another node. This data then stays behind on {node}: {data}.")
    })
}

/// A job finds its own volumes again under any group's name, and has another warning if it drops one.
fn may_move_away(data: &Data<'_>) -> bool {
    !matches!(data.store, Store::HostVolume { request, .. } if request.create)
}

fn names(alloc: &Allocation, counts: impl Fn(&Data<'_>) -> bool) -> Vec<String> {
    let group = alloc.group().filter(|_| !alloc.job.kind.runs_on_every_node());
    let kept = |group| TaskGroup::data(group).into_iter().filter(move |data| !group.is_cache(data.store));
    let local = group.into_iter().flat_map(kept).filter(|data| data.stays_behind() && counts(data));
    let names: BTreeSet<_> = local.map(|data| data.to_string()).inserted();
    names.into_iter().collect()
}

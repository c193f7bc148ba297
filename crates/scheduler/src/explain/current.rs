//! Selects the allocations that show how a job is doing now, as opposed to those of its past.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Allocation, ClientStatus, DesiredStatus, Job, TaskRunState, TaskState};
use sorting::SliceOrder;
use state::State;

use crate::feasible::NodeFilter;

/// True for a job that has allocations on every feasible node.
pub fn runs_everywhere(job: &Job) -> bool {
    job.kind.runs_on_every_node()
}

/// True for an allocation that has failed, or whose node does not answer.
pub fn is_broken(alloc: &Allocation) -> bool {
    matches!(alloc.client_status, ClientStatus::Failed | ClientStatus::Lost | ClientStatus::Unknown)
}

/// True while one of the allocation's tasks waits for its restart.
pub fn is_restarting(alloc: &Allocation) -> bool {
    !alloc.terminal() && alloc.task_states.values().any(awaits_restart)
}

/// Sorts the living first, then the newest.
pub fn sort_living_first(allocs: &mut [&Arc<Allocation>]) {
    allocs.order_by_cached_key(|alloc| (alloc.terminal(), Reverse(alloc.create_index), alloc.index()));
}

/// The allocations that are alive, and those that ended by themselves and have no successor. `sorted` is in the order
/// of [`sort_living_first`].
pub fn current<'a>(state: &State, job: &Job, sorted: &[&'a Arc<Allocation>]) -> Vec<&'a Arc<Allocation>> {
    let own: Vec<_> =
        sorted.iter().copied().filter(|alloc| alloc.job_create_index == job.create_index).collect();
    let (alive, ended) = own.split_at(own.partition_point(|alloc| !alloc.terminal()));
    let mut newest = BTreeMap::new();
    // The canary of a version that was given up is newer than the allocation that has kept the place.
    for &alloc in ended
        .iter()
        .filter(|alloc| !alloc.is_canary() || alloc.is_of(job) || alloc.desired_status == DesiredStatus::Run)
    {
        newest.entry(alloc.place()).or_insert(alloc);
    }
    let mut filters = BTreeMap::new();
    // A system job has no place on a node that is down, or that its present version rules out.
    let mut has_place = |alloc: &Allocation| {
        let Some((group, node)) = job.group(&alloc.task_group).zip(state.node(alloc.node_id)) else {
            return false;
        };
        !node.is_down()
            && (alloc.is_of(job)
                || filters
                    .entry(&group.name)
                    .or_insert_with(|| NodeFilter::new(state, job, group))
                    .node(node))
    };
    // A lower count may keep a name beyond the count, in place of one that an older version has left.
    let mut present: BTreeMap<_, i64> = BTreeMap::new();
    for alloc in alive.iter().filter(|alloc| alloc.is_of(job) && !alloc.is_canary() && !runs_everywhere(job))
    {
        *present.entry(alloc.task_group.as_str()).or_default() += 1;
    }
    let is_full = |name: &str| {
        present.get(name).zip(job.group(name)).is_some_and(|(present, group)| *present >= group.count)
    };
    newest.retain(|_, alloc| {
        let wanted = !job.stop
            && (alloc.is_of(job) || !is_full(&alloc.task_group))
            && alloc.is_counted_by(job)
            && alloc.leaving() != Some(model::alloc::Leaving::NotNeeded);
        let ended_itself = alloc.desired_status == DesiredStatus::Run
            || (alloc.client_status == ClientStatus::Failed && !runs_everywhere(job));
        alloc.next_allocation.is_nil()
            && wanted
            && ended_itself
            && (job.kind != model::JobType::System || has_place(alloc))
    });
    for alloc in alive {
        newest.remove(&alloc.place());
    }
    alive.iter().copied().chain(newest.into_values()).collect()
}

/// Of the [`current`] allocations, the one that shows best what is wrong.
pub fn worst<'a>(current: &[&'a Arc<Allocation>]) -> Option<&'a Arc<Allocation>> {
    // The stand-in of an allocation that cannot be reached does its work, and a restart in its turn is planned.
    let served = LazyCell::new(|| {
        let mut places = BTreeSet::new();
        places.extend(
            current.iter().filter(|alloc| runs(alloc) && !alloc.is_canary()).map(|alloc| alloc.place()),
        );
        places
    });
    let troubled = current.iter().copied().filter(|alloc| {
        is_broken(alloc)
            && alloc.next_allocation.is_nil()
            && (alloc.terminal() || alloc.is_canary() || !served.contains(&alloc.place()))
            || is_restarting(alloc) && !alloc.restart().has_turn()
    });
    troubled.max_by_key(|alloc| (is_broken(alloc), alloc.create_index))
}

/// The current allocations that are broken or restarting: the broken first, then the newest.
pub(super) fn troubled<'a>(state: &'a State, job: &Job) -> Vec<&'a Arc<Allocation>> {
    let mut all: Vec<_> = state.allocs_of_job(&job.key()).collect();
    sort_living_first(&mut all);
    let mut troubled = current(state, job, &all);
    // An old allocation of the same name hides a failed canary, so the present version is also looked at alone.
    all.retain(|alloc| alloc.job_version == job.version);
    troubled.extend(current(state, job, &all));
    troubled.retain(|alloc| is_broken(alloc) || is_restarting(alloc));
    troubled.order_by_key(|alloc| (!is_broken(alloc), Reverse(alloc.create_index), alloc.index(), alloc.id));
    troubled.dedup_by_key(|alloc| alloc.id);
    troubled
}

pub(super) fn awaits_restart(task: &TaskState) -> bool {
    task.restarts > 0 && task.state == TaskRunState::Pending
}

/// True for an allocation that runs and is meant to.
pub(super) fn runs(alloc: &Allocation) -> bool {
    !alloc.terminal() && alloc.client_status == ClientStatus::Running && !is_restarting(alloc)
}

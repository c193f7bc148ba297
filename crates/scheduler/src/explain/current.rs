//! Selects the allocations that show how a job is doing now, as opposed to those of its past.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Allocation, ClientStatus, DesiredStatus, Job, TaskRunState, TaskState};
use sorting::SliceOrder;
use state::State;

use crate::places::{Place, Places, Role};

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

/// The allocations that are alive, and those that ended by themselves and still stand for a place of the scheduler's
/// table. `sorted` is in the order of [`sort_living_first`].
pub fn current<'a>(state: &State, job: &Job, sorted: &[&'a Arc<Allocation>]) -> Vec<&'a Arc<Allocation>> {
    let places = LazyCell::new(|| Places::of(state, job));
    let stands = |alloc: &Allocation| {
        // The table has a place of a system job for each node, whether that node could run the job or not.
        let is_owed = |place: &Place| {
            let is_up = || state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable());
            !runs_everywhere(job) || place.request().is_none() && (job.kind.runs_to_completion() || is_up())
        };
        has_ended_itself(alloc)
            && places.of_alloc(alloc).is_some_and(|place| place.role == Role::Counted && is_owed(place))
    };
    let own = sorted.iter().copied().filter(|alloc| alloc.job_create_index == job.create_index);
    own.filter(|alloc| !alloc.terminal() || stands(alloc)).collect()
}

/// True unless the servers have ended it, or have given it a successor.
fn has_ended_itself(alloc: &Allocation) -> bool {
    alloc.next_allocation.is_nil()
        && (alloc.desired_status == DesiredStatus::Run || alloc.client_status == ClientStatus::Failed)
}

/// False for an allocation that [`worst`] cannot choose. Most jobs have only those, and need no sorting.
pub(super) fn may_be_worst(alloc: &Allocation) -> bool {
    (!alloc.terminal() || has_ended_itself(alloc)) && (is_broken(alloc) || is_restarting(alloc))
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
    let troubled = current.iter().copied().filter(|alloc| alloc.next_allocation.is_nil()).filter(|alloc| {
        is_broken(alloc) && (alloc.terminal() || alloc.is_canary() || !served.contains(&alloc.place()))
            || is_restarting(alloc) && !alloc.restart().has_turn()
    });
    troubled.max_by_key(|alloc| (is_broken(alloc), alloc.create_index))
}

/// The current allocations that are broken or restarting: the broken first, then the newest.
pub(super) fn troubled<'a>(state: &'a State, job: &Job) -> Vec<&'a Arc<Allocation>> {
    let mut all: Vec<_> = state.allocs_of_job(&job.key()).collect();
    sort_living_first(&mut all);
    let mut troubled = current(state, job, &all);
    // A failed canary explains its deployment, although the count does not miss it.
    troubled.extend(
        all.iter().filter(|alloc| alloc.is_canary() && alloc.is_of(job) && alloc.awaits_rescheduling()),
    );
    troubled.retain(|alloc| is_broken(alloc) || is_restarting(alloc));
    troubled.order_by_key(|alloc| (!is_broken(alloc), Reverse(alloc.create_index), alloc.index(), alloc.id));
    troubled.dedup_by_key(|alloc| alloc.id);
    troubled
}

pub(super) fn awaits_restart(task: &TaskState) -> bool {
    task.restarts > 0 && task.state == TaskRunState::Pending && !task.is_between_runs()
}

/// True for an allocation that runs and is meant to.
pub(super) fn runs(alloc: &Allocation) -> bool {
    !alloc.terminal() && alloc.client_status == ClientStatus::Running && !is_restarting(alloc)
}

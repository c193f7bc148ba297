//! The moves that an operator has asked for, and the end of surges.

use std::sync::Arc;

use model::injected_faults::{self, Bug};
use model::job::MigrateStrategy;
use model::resources::Assigned;
use model::{AllocatedResources, Allocation, ClientStatus, Job};
use scheduler::stops::{health_for_move, serves, stays};
use state::{MoveSteps, State};

/// What the node of an asked move says to it.
#[derive(PartialEq, Eq)]
pub(super) enum Target {
    Free,
    /// An allocation has to leave it first.
    Busy,
    /// The move is given up.
    Closed,
}

/// Adds the job's surges that may end, and the moves that are given up. `allocs` are all of the job's.
pub(super) fn settle(
    state: &State,
    job: &Job,
    allocs: &[&Arc<Allocation>],
    now_ns: i64,
    steps: &mut MoveSteps,
) {
    let bad_since = |alloc: &Allocation| {
        let leaves_gap = alloc.awaits_rescheduling() && alloc.next_allocation.is_nil();
        if leaves_gap { Some(alloc.modify_index) } else { alloc.went_wrong().then_some(alloc.create_index) }
    };
    let last_bad = allocs.iter().filter_map(|alloc| bad_since(alloc)).max().unwrap_or(0);
    for alloc in
        allocs.iter().filter(|alloc| stays(alloc) && (alloc.surges() || alloc.asked_move().is_some()))
    {
        if let Some(relief) = alloc.surges().then(|| state.relief_of(alloc)).flatten() {
            steps.finish.extend(has_taken_over(state, job, relief, now_ns).then_some(alloc.id));
            // A drain goes on trying until its deadline. Without one, the allocation stays where it works.
            let has_failed = relief.went_wrong() && !state.is_on_draining_node(alloc);
            steps.cancel.extend((has_failed || relief.starts_after(alloc)).then_some(alloc.id));
            continue;
        }
        // A failure or an unhealthy replacement ends the rebalancing, or the other moves could follow days later.
        let is_asked = alloc.asked_move().is_some_and(|asked| asked.index > last_bad)
            && target(state, job, alloc) != Target::Closed;
        let is_drained = alloc.surges() && state.is_on_draining_node(alloc);
        steps.cancel.extend((!is_asked && !is_drained).then_some(alloc.id));
    }
}

fn has_taken_over(state: &State, job: &Job, new: &Allocation, now_ns: i64) -> bool {
    let migrate = job.group(&new.task_group).and_then(|group| group.migrate.clone());
    let migrate = migrate.unwrap_or_else(MigrateStrategy::default_service);
    let in_contact = state.node(new.node_id).is_some_and(|node| !node.is_unreachable());
    // A deployment may have found it healthy by a shorter time than that of `migrate`.
    let started_ns = new.task_states.values().map(model::TaskState::steady_since_ns).max().unwrap_or(0);
    let ran_enough =
        new.deployment_id.is_nil() || now_ns.saturating_sub(started_ns) >= migrate.min_healthy_time_ns;
    let is_healthy = || {
        injected_faults::is_active(Bug::SurgeEndsEarly)
            || ran_enough && health_for_move(state, new, &migrate, now_ns) == Some(true) && serves(state, new)
    };
    stays(new) && new.client_status == ClientStatus::Running && in_contact && is_healthy()
}

/// `Closed` also for an allocation without an asked move.
pub(super) fn target(state: &State, job: &Job, alloc: &Allocation) -> Target {
    let Some(asked) = alloc.asked_move().filter(|asked| asked.job_version == job.version) else {
        return Target::Closed;
    };
    let Some((node, group)) =
        state.node(asked.to).filter(|node| node.ready()).zip(job.group(&alloc.task_group))
    else {
        return Target::Closed;
    };
    // The plan counted on the room that its earlier moves leave.
    let goes_first = |other: &Allocation| {
        other
            .asked_move()
            .is_some_and(|planned| planned.index == asked.index && planned.number < asked.number)
    };
    if state.allocs_of_node(node.id).any(|other| other.occupies() && goes_first(other)) {
        return Target::Busy;
    }
    let resources = AllocatedResources::of_group(group, &Assigned::default());
    match state.node_takes(node, &Default::default(), [&resources].into_iter()) {
        Ok(()) => Target::Free,
        Err(_) => Target::Closed,
    }
}

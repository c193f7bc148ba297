//! Limits how many allocations of a group migrate at once.

use model::id::AllocId;
use model::job::MigrateStrategy;
use model::{Allocation, ClientStatus, Job, TaskGroup};
use scheduler::places::{Place, Role};
use state::State;

use super::health::health;
use super::stays;

/// The allocations of the group that leave their nodes now, of those for which that `is_due`.
///
/// Each place without a running, judged allocation uses up one of `max_parallel`. An allocation that was unhealthy before
/// the drain does not, because no waiting would mend it. One that replaced a healthy allocation does.
pub(super) fn leaving(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    (allocs, places): (&[&Allocation], &[Place]),
    is_due: &dyn Fn(&Allocation) -> bool,
    now_ns: i64,
) -> Vec<AllocId> {
    let migrate = group.migrate.clone().unwrap_or_else(MigrateStrategy::default_service);
    let allocs: Vec<&Allocation> =
        allocs.iter().copied().filter(|alloc| alloc.task_group == group.name).collect();
    let (mut leaving, mut unhealthy, mut healthy) = (Vec::new(), Vec::new(), Vec::new());
    // In the order of their ids, like `allocs`.
    let mut judged = Vec::new();
    let mut failed_moves = 0;
    for alloc in allocs.iter().filter(|alloc| stays(alloc) && !alloc.surges()) {
        let drained = is_due(alloc).then_some(alloc.id);
        // The service does not rely on these, so they need not wait.
        if alloc.is_canary() || alloc.client_status != ClientStatus::Running {
            leaving.extend(drained);
            continue;
        }
        let Some(is_healthy) = health(state, alloc, &migrate, now_ns) else { continue };
        judged.push(alloc.id);
        if is_healthy {
            healthy.extend(drained);
        } else {
            unhealthy.extend(drained);
            failed_moves +=
                usize::from(replaces_healthy(state, alloc) || outlasts_healthy(state, alloc, &allocs));
        }
    }
    let open = open_places(state, job, group, places, &judged);
    let room = usize::try_from(migrate.max_parallel).unwrap_or(0).saturating_sub(open);
    let room_for_healthy = room.saturating_sub(unhealthy.len() + failed_moves);
    leaving.extend(unhealthy.into_iter().take(room).chain(healthy.into_iter().take(room_for_healthy)));
    leaving
}

/// How many of the group's places lack a judged allocation. One that never had any counts only while the version may
/// advance, because the drain could otherwise wait for it for ever.
fn open_places(state: &State, job: &Job, group: &TaskGroup, places: &[Place], judged: &[AllocId]) -> usize {
    let advances = state.gate(job, group, state.open_deployment(job)).advances();
    let is_open = |place: &&Place| match place.role {
        Role::Canary => false,
        _ if place.alloc_id.is_nil() => advances,
        _ => judged.binary_search(&place.alloc_id).is_err(),
    };
    places.iter().filter(is_open).count()
}

/// True if a drain that still goes on moves another allocation of this name: one that surges and waits for it, or the healthy
/// stand-in that it has found when its node came back.
fn outlasts_healthy(state: &State, alloc: &Allocation, allocs: &[&Allocation]) -> bool {
    let was_stand_in = |other: &Allocation| {
        !alloc.status_changes.is_empty()
            && other.create_index > alloc.create_index
            && other.verdict() == Some(true)
            && other.is_moving()
    };
    let mut drained =
        allocs.iter().filter(|other| other.name == alloc.name && state.is_on_draining_node(other));
    drained.any(|other| other.surges() && stays(other) || was_stand_in(other))
}

/// True if the allocation is there because a drain that still goes on has moved a healthy one.
fn replaces_healthy<'a>(state: &'a State, mut alloc: &'a Allocation) -> bool {
    while let Some(previous) = state.alloc(alloc.previous_allocation) {
        // One that surges may have restarted since, and lost its verdict.
        let was_healthy = previous.surges() || previous.verdict().unwrap_or(previous.deployment_id.is_nil());
        if was_healthy && previous.is_moving() && state.is_on_draining_node(previous) {
            return true;
        }
        if previous.verdict() == Some(true) || previous.job_version != alloc.job_version {
            return false;
        }
        alloc = previous;
    }
    false
}

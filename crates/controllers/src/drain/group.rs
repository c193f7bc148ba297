//! Limits how many allocations of a group migrate at once.

use std::collections::BTreeSet;

use model::id::AllocId;
use model::job::MigrateStrategy;
use model::{Allocation, ClientStatus, Deployment, Job, TaskGroup};
use sorting::Inserted;
use state::State;

use super::health::health;
use super::stays;

/// The allocations of the group that leave their nodes now, of those for which that `is_due`.
///
/// Each name without a running, judged allocation uses up one of `max_parallel`. An allocation that was unhealthy before
/// the drain does not, because no waiting would mend it. One that replaced a healthy allocation does.
pub(super) fn leaving(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    allocs: &[&Allocation],
    is_due: &dyn Fn(&Allocation) -> bool,
    now_ns: i64,
) -> Vec<AllocId> {
    let migrate = group.migrate.clone().unwrap_or_else(MigrateStrategy::default_service);
    let allocs: Vec<&Allocation> =
        allocs.iter().copied().filter(|alloc| alloc.task_group == group.name).collect();
    let (mut leaving, mut unhealthy, mut healthy) = (Vec::new(), Vec::new(), Vec::new());
    let (mut judged, mut failed_moves) = (BTreeSet::new(), 0);
    for alloc in allocs.iter().filter(|alloc| stays(alloc) && !alloc.surges()) {
        let drained = is_due(alloc).then_some(alloc.id);
        // The service does not rely on these, so they need not wait.
        if alloc.is_canary() || alloc.client_status != ClientStatus::Running {
            leaving.extend(drained);
            continue;
        }
        let Some(is_healthy) = health(state, alloc, &migrate, now_ns) else { continue };
        judged.insert(alloc.index().unwrap_or(0));
        if is_healthy {
            healthy.extend(drained);
        } else {
            unhealthy.extend(drained);
            failed_moves +=
                usize::from(replaces_healthy(state, alloc) || outlasts_healthy(state, alloc, &allocs));
        }
    }
    let open = open_slots(state, job, group, &allocs, &judged);
    let room = usize::try_from(migrate.max_parallel).unwrap_or(0).saturating_sub(open);
    let room_for_healthy = room.saturating_sub(unhealthy.len() + failed_moves);
    leaving.extend(unhealthy.into_iter().take(room).chain(healthy.into_iter().take(room_for_healthy)));
    leaving
}

/// How many slots have a judged allocation. One beyond the count stands only for a slot without an allocation; the
/// scheduler is about to stop the others.
fn filled(group: &TaskGroup, allocs: &[&Allocation], judged: &BTreeSet<u64>) -> usize {
    let count = u64::try_from(group.count).unwrap_or(0);
    let live = allocs.iter().filter(|alloc| !alloc.terminal() && !alloc.is_canary());
    let taken: BTreeSet<u64> =
        live.filter_map(|alloc| alloc.index()).filter(|index| *index < count).inserted();
    judged.range(..count).count() + judged.range(count..).count().min(count as usize - taken.len())
}

/// How many of the slots that the group should have now lack a judged allocation. A deployment that waits or has failed
/// places no new names, and one that keeps the surplus replaces it too.
fn open_slots(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    allocs: &[&Allocation],
    judged: &BTreeSet<u64>,
) -> usize {
    let (count, deployment) = (group.count.unsigned_abs(), state.open_deployment(job));
    let taken_away = |alloc: &Allocation| {
        alloc.desired_transition.should_migrate()
            || !matches!(
                alloc.client_status,
                ClientStatus::Complete | ClientStatus::Running | ClientStatus::Pending
            )
    };
    let placed = allocs.iter().filter(|alloc| !alloc.is_canary() && (!alloc.terminal() || taken_away(alloc)));
    if deployment.is_some_and(Deployment::keeps_surplus) {
        let is_kept = |alloc: &&&Allocation| {
            alloc.index() < Some(count) || !alloc.terminal() || alloc.modify_index >= job.job_modify_index
        };
        let slots: BTreeSet<u64> = placed.filter(is_kept).filter_map(|alloc| alloc.index()).inserted();
        return slots.difference(judged).count();
    }
    let expected = match state.gate(job, group, deployment).advances() {
        true => count as usize,
        false => (count as usize).min(placed.map(|alloc| &alloc.name).inserted::<BTreeSet<_>>().len()),
    };
    expected.saturating_sub(filled(group, allocs, judged))
}

/// True if the allocation has come back with its node, after a drain that still goes on has moved its healthy stand-in.
fn outlasts_healthy(state: &State, alloc: &Allocation, allocs: &[&Allocation]) -> bool {
    !alloc.status_changes.is_empty()
        && allocs
            .iter()
            .filter(|other| other.name == alloc.name && other.create_index > alloc.create_index)
            .any(|other| {
                other.verdict() == Some(true) && other.is_moving() && state.is_on_draining_node(other)
            })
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

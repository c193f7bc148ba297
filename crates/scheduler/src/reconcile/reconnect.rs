//! Chooses between two running allocations of one name: after a node has returned, or after a promotion.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::job::{Directory, Reconcile};
use model::{AllocId, Allocation, ClientStatus, Job, Node, TaskGroup};

use super::ReconcileInput;
use super::in_place_update::needs_replacing;
use super::staying::Staying;
use crate::feasible::NodeFilter;
use crate::rank::present::score;
use crate::stops::{Reliance, serves};

/// True if `earlier` stays rather than `later`. The group's `disconnect.reconcile` decides only between two that are
/// equally fit: a stand-in may have been updated, moved or found unhealthy since it was placed.
pub(super) fn keeps_earlier(
    input: &ReconcileInput<'_>,
    job: &Job,
    group: &TaskGroup,
    earlier: &Allocation,
    later: &Allocation,
    surplus: &BTreeSet<AllocId>,
) -> bool {
    let state = input.state;
    // A version in trouble displaces another only with an allocation that is healthy.
    let in_trouble = input
        .deployment
        .is_some_and(|deployment| !deployment.status.advances() || deployment.has_unhealthy());
    let is_outdated = |alloc: &Allocation| {
        let excluded = |node: &Arc<Node>| !NodeFilter::new(state, job, group).node(node);
        let crowds = || !Staying::new(state, job).properties.take(group, alloc);
        needs_replacing(alloc, job, group)
            || !alloc.is_of(job) && (state.node(alloc.node_id).is_some_and(excluded) || crowds())
    };
    let follows_disconnect = has_been_away(earlier) || has_been_away(later);
    let reconcile = group.disconnect.as_ref().and_then(|block| block.reconcile.as_ref());
    let prefers_original = matches!(reconcile, Some(Reconcile::KeepOriginal | Reconcile::LongestRunning));
    // A stand-in that began without the member's files has the only copy of what clients have written since.
    let has_only_copy = written(later).any(|directory| !later.expects_files_in(&directory));
    if follows_disconnect && !prefers_original && has_only_copy && serves(state, later) {
        return false;
    }
    // A promoted canary and its predecessor, after yet another version: the update must not begin with an outage.
    let are_left_over = !follows_disconnect && !earlier.is_of(job) && !later.is_of(job);
    // Only the update may take a place out of service, because it keeps to the group's budget.
    let is_update = follows_disconnect && !(earlier.is_of(job) && later.is_of(job));
    let is_on_trial =
        |alloc: &Allocation| alloc.is_of(job) && !alloc.deployment_id.is_nil() && alloc.verdict().is_none();
    let flaws = |alloc: &Allocation| {
        (
            alloc.desired_transition.should_migrate(),
            alloc.verdict() == Some(false),
            is_update && (!serves(state, alloc) || is_on_trial(alloc)),
            in_trouble && alloc.is_of(job) && !alloc.runs_healthy() && needs_replacing(earlier, job, group),
            are_left_over && !alloc.runs_healthy(),
            // Of two that an update has to replace, the service relies on the one that works.
            is_outdated(alloc).then(|| Reverse(Reliance::on(state, alloc))),
        )
    };
    if flaws(earlier) != flaws(later) {
        return flaws(earlier) < flaws(later);
    }
    if !follows_disconnect {
        return (earlier.job_create_index, earlier.job_version)
            >= (later.job_create_index, later.job_version);
    }
    let started = |alloc: &Allocation| alloc.task_states.values().map(|task| task.started_at_ns).max();
    let runs = |alloc: &Allocation| alloc.client_status == ClientStatus::Running;
    let has_written = |alloc| written(alloc).next().is_some();
    match reconcile {
        Some(Reconcile::KeepOriginal) => true,
        Some(Reconcile::KeepReplacement) => false,
        _ if runs(earlier) != runs(later) => runs(earlier),
        Some(Reconcile::LongestRunning) => started(earlier) <= started(later),
        // Of two that have written files, the stand-in has the newer ones.
        _ if has_written(earlier) || has_written(later) => !has_written(later),
        _ if serves(state, earlier) != serves(state, later) => serves(state, earlier),
        _ => score(state, job, group, earlier, surplus) >= score(state, job, group, later, surplus),
    }
}

fn written(alloc: &Allocation) -> impl Iterator<Item = Directory> {
    alloc.kept_directories().filter(|kept| alloc.found_files().is_some_and(|found| found.contains(kept)))
}

pub(super) fn has_been_away(alloc: &Allocation) -> bool {
    !alloc.status_changes.is_empty()
}

//! What a `disconnect` block promises: a replacement follows `reschedule`, and `reconcile` chooses which one stays.

use std::sync::Arc;

use model::alloc::Leaving;
use model::job::Reconcile;
use model::{Allocation, ClientStatus, Plan};
use state::State;

use super::newer_data::same_tasks;
use super::{
    Checker, describe, is_canary, is_of, is_surplus, is_wanted, on_every_node, runs, serves, verdict,
};
use crate::SECOND_NS;
use crate::job::RESCHEDULE_DELAY_NS;

impl Checker {
    pub(super) fn replacement_follows_policy(&mut self, alloc: &Allocation, now_ns: i64) {
        let previous = self.allocs.get(&alloc.previous_allocation);
        let Some(previous) = previous
            .filter(|previous| is_wanted(previous) && previous.client_status == ClientStatus::Unknown)
        else {
            return;
        };
        // The servers place a failed allocation again, and one that waits for a disk that it cannot reach.
        let is_due =
            |other: &Allocation| matches!(other.client_status, ClientStatus::Failed | ClientStatus::Pending);
        if self.passed_over_for_a_disk(alloc).any(is_due) {
            return;
        }
        let policy = previous.job.task_groups[0].reschedule_policy.as_ref();
        let since_ns = previous.status_changes.last().map_or(now_ns, |change| change.time_ns);
        if policy.is_none_or(|policy| !policy.unlimited && policy.attempts == 0) {
            self.broken(
                "NoChurn",
                "an unknown allocation is replaced with rescheduling off",
                describe(alloc),
            );
        } else if now_ns - since_ns < RESCHEDULE_DELAY_NS - SECOND_NS {
            self.broken("NoChurn", "an unknown allocation is replaced before the delay", describe(alloc));
        }
    }

    pub(super) fn reconnection_keeps_the_right_one(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|job| !on_every_node(job) && !plan.stops.is_empty())
        else {
            return;
        };
        // The update may take the one that stays in the same plan. `budget.rs` judges that.
        let stopped = |alloc: &Allocation| {
            plan.stops.iter().any(|stop| stop.alloc_id == alloc.id && stop.why != Some(Leaving::Update))
        };
        let fit = |alloc: &&Arc<Allocation>| {
            let marked = alloc.desired_transition.migrate == Some(true);
            runs(state, alloc)
                && !is_canary(alloc)
                && !marked
                && verdict(alloc) != Some(false)
                && !is_surplus(job, alloc)
        };
        let allocs: Vec<_> = state.allocs_of_job(&plan.job).filter(fit).collect();
        for first in allocs.iter().filter(|alloc| !alloc.status_changes.is_empty()) {
            let namesakes = || {
                state.allocs_of_job(&plan.job).filter(|other| other.name == first.name && !is_canary(other))
            };
            let rivals = namesakes().filter(|alloc| {
                is_wanted(alloc)
                    || alloc.client_status == ClientStatus::Complete && job.task_groups[0].update.is_none()
            });
            let later = allocs
                .iter()
                .find(|alloc| alloc.name == first.name && alloc.create_index > first.create_index);
            let Some(second) = later.filter(|later| is_of(job, later) && rivals.count() == 2) else {
                continue;
            };
            let group = &job.task_groups[0];
            let liked = |alloc: &Allocation| {
                group
                    .affinities
                    .iter()
                    .any(|affinity| affinity.r_target == alloc.node_name && affinity.weight == Some(100))
            };
            let started =
                |alloc: &Allocation| alloc.task_states.values().map(|task| task.started_at_ns).max();
            let has_files = |alloc: &Allocation| {
                alloc.found_files().is_some_and(|found| !found.is_empty()) && !crate::job::is_cache(group)
            };
            let first_stays = match group.disconnect.as_ref().and_then(|block| block.reconcile.as_ref()) {
                _ if !same_tasks(&first.job, job) && verdict(second).is_none() => continue,
                _ if !same_tasks(&first.job, job) => serves(state, first) && !serves(state, second),
                _ if !is_of(job, first) => continue,
                Some(Reconcile::KeepOriginal) => true,
                Some(Reconcile::KeepReplacement) => false,
                Some(Reconcile::LongestRunning) => started(first) <= started(second),
                _ if has_files(first) || has_files(second) => !has_files(second),
                _ if serves(state, first) != serves(state, second) => serves(state, first),
                _ if liked(first) != liked(second) && group.count == 1 => liked(first),
                _ => continue,
            };
            if stopped(if first_stays { first } else { second }) {
                self.broken("NoChurn", "a reconnection stops the wrong allocation", describe(first));
            }
        }
    }
}

//! CountIsNoRevision: a new count is not reverted, and a lower one takes away what is needed least, and not too early.

use model::{Allocation, Deployment, FeatureLevel, Job, JobType, Plan, TaskGroup};
use state::State;

use super::{Checker, describe, is_canary, is_healthy, is_of, is_surplus, is_wanted, runs, verdict};

impl Checker {
    pub(super) fn lower_count_is_careful(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|job| job.kind == JobType::Service && !job.stop) else {
            return;
        };
        let allocs =
            || state.allocs_of_job(&plan.job).filter(|alloc| alloc.job_create_index == job.create_index);
        let is_alone = |alloc: &Allocation| {
            alloc.next_allocation.is_nil()
                && !allocs().any(|other| other.id != alloc.id && other.name == alloc.name && other.occupies())
        };
        let is_stopped = |alloc: &Allocation| plan.stops.iter().any(|stop| stop.alloc_id == alloc.id);
        let mut removed = allocs().filter(|alloc| {
            let is_replaced = plan.placements.iter().any(|placement| placement.previous == alloc.id);
            is_stopped(alloc)
                && is_surplus(job, alloc)
                && is_healthy(state, alloc)
                && is_alone(alloc)
                && !(is_replaced || is_canary(alloc) || alloc.is_moving())
        });
        let Some(removed) = removed.next() else { return };
        let mut deployments =
            plan.deployment.iter().chain(self.deployments_of(job).map(|deployment| &**deployment));
        let stays_broken = |other: &Allocation| {
            other.task_group == removed.task_group
                && runs(state, other)
                && verdict(other) == Some(false)
                && is_alone(other)
                && !(is_stopped(other) || is_of(job, other) || is_surplus(job, other))
        };
        if deployments.any(|deployment| {
            deployment.task_groups.values().any(|group| group.desired_canaries > 0 && !group.promoted)
        }) {
            drop(deployments);
            self.broken(
                "CountIsNoRevision",
                "a lower count does not wait for the promotion",
                describe(removed),
            );
        } else if allocs().any(|other| is_wanted(other) && stays_broken(other)) {
            drop(deployments);
            self.broken("CountIsNoRevision", "a lower count removes a healthy one first", describe(removed));
        }
    }

    pub(super) fn count_is_not_reverted(&mut self, state: &State, deployment: &Deployment) {
        let key = deployment.job_key();
        let failed = state.job_version(&key, deployment.job_create_index, deployment.job_version);
        let Some((failed, now)) = failed.zip(state.job(&key)) else { return };
        let is_reverted =
            deployment.status_description.contains("- rolling back") && now.job_modify_index == state.index();
        if is_reverted && state.feature_level() >= FeatureLevel(5) && revision(failed) == revision(now) {
            self.broken("CountIsNoRevision", "a new count is reverted", failed.id.clone());
        }
    }
}

/// All that the versions of a story can differ in, but the counts.
pub(super) fn revision(job: &Job) -> impl PartialEq + use<'_> {
    let groups = job.task_groups.iter().map(|group| TaskGroup { count: 0, ..group.clone() });
    (groups.collect::<Vec<_>>(), job.priority, job.forced_ns, &job.depends_on, &job.multiregion)
}

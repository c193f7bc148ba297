//! CountIsNoRevision: a new count is not reverted, and a lower one takes away what is needed least, and not too early.

use std::sync::Arc;

use model::alloc::Leaving;
use model::{Allocation, Deployment, DeploymentStatus, Job, JobType, Plan, TaskGroup};
use state::{Event, State};

use super::{
    Checker, describe, is_canary, is_healthy, is_of, is_surplus, is_wanted, runs, serves, verdict, version,
};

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
                && serves(state, alloc)
                && is_alone(alloc)
                && !(is_replaced || is_canary(alloc) || alloc.is_moving())
        });
        let Some(removed) = removed.next() else { return };
        let mut deployments =
            plan.deployment.iter().chain(self.deployments_of(job).map(|deployment| &**deployment));
        let stays_broken = |other: &Allocation| {
            other.task_group == removed.task_group
                && runs(state, other)
                && verdict(other).is_some()
                && !serves(state, other)
                && !job.group(&other.task_group).is_some_and(goes_by_index)
                && is_alone(other)
                && !(is_stopped(other) || is_of(job, other) || is_surplus(job, other))
        };
        if !job.is_scaled_after_failure(&removed.task_group)
            && deployments.any(|deployment| {
                deployment.task_groups.values().any(|group| group.desired_canaries > 0 && !group.promoted)
            })
        {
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

    /// Notes that the job's present version has come from `job scale`.
    pub(crate) fn note_scaled(&mut self, job: &Job) {
        let before = (job.id.clone(), job.create_index, job.version.wrapping_sub(1));
        let is_of_before = |own: &&Arc<Deployment>| {
            (&own.job_id, own.job_create_index, own.job_version) == (&before.0, before.1, before.2)
        };
        let newest = self.deployments.values().filter(is_of_before).max_by_key(|own| own.create_index);
        let has_failed = newest.is_some_and(|own| {
            own.status == DeploymentStatus::Failed && own.has_unhealthy() && !own.awaits_turn
        }) && !self.finality.counts.contains(&before);
        if has_failed || self.finality.scaled_failures.contains(&before) {
            self.finality.scaled_failures.insert(version(job));
        }
    }

    pub(super) fn scaling_replaces_nothing(&mut self, state: &State, plan: &Plan) {
        let Some(job) =
            state.job(&plan.job).filter(|job| self.finality.scaled_failures.contains(&version(job)))
        else {
            return;
        };
        if plan.deployment.is_some() || plan.stops.iter().any(|stop| stop.why == Some(Leaving::Update)) {
            self.broken("FailedStaysFailed", "a new count deploys a version that has failed", job.id.clone());
        }
    }

    /// An automatic revert shows as a command that fails a deployment and gives its job a new version.
    pub(super) fn note_reverts(&mut self, state: &State, events: &[Event]) {
        for event in events {
            let Event::Deployment(deployment) = event else { continue };
            let key = deployment.job_key();
            let Some(now) = state.job(&key) else { continue };
            let has_failed = |own: &Arc<Deployment>| own.status == DeploymentStatus::Failed;
            let fails_now =
                has_failed(deployment) && !self.deployments.get(&deployment.id).is_some_and(has_failed);
            if !fails_now || now.job_modify_index != state.index() {
                continue;
            }
            self.finality.reverts.insert(version(now));
            self.holds.reverted.insert(now.id.clone());
            let failed = state.job_version(&key, deployment.job_create_index, deployment.job_version);
            if failed.is_some_and(|failed| revision(failed) == revision(now)) {
                self.broken("CountIsNoRevision", "a new count is reverted", now.id.clone());
            }
        }
    }
}

/// Each index of such a group has its own data.
fn goes_by_index(group: &TaskGroup) -> bool {
    let disk = &group.ephemeral_disk;
    let writes = group.volumes.values().any(|volume| volume.kind == "host".into() && !volume.read_only);
    group.volumes.values().any(|volume| volume.per_alloc) || writes || disk.sticky || disk.migrate
}

/// All that the versions of a story can differ in, but the counts.
pub(super) fn revision(job: &Job) -> impl PartialEq + use<'_> {
    // A stop also turns the scaling policies off.
    let groups = job.task_groups.iter().map(|group| TaskGroup { count: 0, scaling: None, ..group.clone() });
    (groups.collect::<Vec<_>>(), job.priority, job.forced_ns, &job.depends_on, &job.multiregion)
}

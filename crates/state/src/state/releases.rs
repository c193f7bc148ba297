//! Reads from a job's history which of its releases have worked, and whose counts hold. `job revert` asks this.

use std::sync::Arc;

use model::{Job, TaskGroup};

use super::State;

impl State {
    /// The newest version of another release than `current`'s, unless that release has failed or has never run.
    pub fn previous_release(&self, current: &Job) -> Option<Arc<Job>> {
        let versions = self.job_versions(&current.key());
        // A version from before feature level 5 does not store it.
        let has_failed = |job: &Job| {
            job.has_failed
                || !job.only_counts && self.open_deployment(job).is_some_and(|own| !own.status.active())
        };
        let has_worked = |job: &Job| {
            let alike = || versions.iter().filter(|own| own.same_release(job));
            alike().any(|own| own.stable) || job.hold.is_none() && !alike().any(|own| has_failed(own))
        };
        versions.iter().find(|job| !job.stop && !job.same_release(current) && has_worked(job)).cloned()
    }

    /// The newest version that may have taken allocations away. Later ones never got their promotion or their turn.
    pub fn version_in_force(&self, current: &Job) -> Option<Arc<Job>> {
        let key = current.key();
        let has_canaries =
            |group: &TaskGroup| group.count > 0 && group.update.as_ref().is_some_and(|own| own.canary > 0);
        let is_in_force = |job: &Arc<Job>| {
            let may_wait =
                !job.only_counts && (job.takes_turns() || job.task_groups.iter().any(has_canaries));
            !may_wait
                || job.stable
                || self.deployments_of_job(&key).any(|own| own.is_of(job) && !own.keeps_surplus())
        };
        self.job_versions(&key).into_iter().filter(|job| !job.stop).find(is_in_force)
    }
}

//! Reads from a job's history which of its releases have worked, and whose counts hold. `job revert` asks this.

use std::sync::Arc;

use model::{Job, JobType, TaskGroup};

use super::State;

impl State {
    /// The newest version of another release than `current`'s that has worked. Without deployments, which alone could
    /// show that, every release counts that did not wait for another job.
    pub fn previous_release(&self, current: &Job) -> Option<Arc<Job>> {
        let has_worked = |job: &Job| {
            let is_judged = matches!(job.kind, JobType::Service | JobType::System)
                && job.task_groups.iter().any(|group| group.rolling_update().is_some());
            job.stable || job.has_worked || !is_judged && job.hold.is_none()
        };
        let versions = self.job_versions(&current.key());
        versions.into_iter().find(|job| !job.stop && has_worked(job) && !job.same_release(current))
    }

    /// The newest version that may have taken allocations away. Later ones never got their promotion or their turn.
    pub fn version_in_force(&self, current: &Job) -> Option<Arc<Job>> {
        let key = current.key();
        let has_canaries = |group: &TaskGroup| {
            group.count > 0 && group.update.as_ref().is_some_and(|update| update.canary > 0)
        };
        let is_in_force = |job: &Arc<Job>| {
            let may_wait =
                !job.only_counts && (job.takes_turns() || job.task_groups.iter().any(has_canaries));
            !may_wait
                || job.stable
                || self
                    .deployments_of_job(&key)
                    .any(|deployment| deployment.is_of(job) && !deployment.keeps_surplus())
        };
        self.job_versions(&key).into_iter().filter(|job| !job.stop).find(is_in_force)
    }
}

//! What requests have to do with the autoscaler: its status, and the counts that a new version of a job keeps.

use std::collections::BTreeSet;

use model::Job;
use sorting::Inserted;
use state::State;

use crate::Jobs;

impl Jobs<'_> {
    /// One sentence for each of the job's groups that has a policy with checks.
    pub fn autoscaler_status(self, state: &State, job: &Job) -> Vec<String> {
        controllers::autoscale::status(
            state,
            job,
            self.app.options.autoscaling.enabled,
            self.app.clock.now_ns(),
        )
    }
}

impl Jobs<'_> {
    /// The groups that have a `scaling` block and no count, and none unless autoscaling is enabled.
    /// Must see the job before its defaults are filled in.
    pub(crate) fn scaled_counts(self, job: Option<&api::job::Job>) -> BTreeSet<String> {
        let job = job.filter(|_| self.app.options.autoscaling.enabled);
        let groups = job.into_iter().flat_map(|job| job.task_groups.iter().flatten());
        let open = groups.filter(|group| group.count.is_none() && group.scaling.is_some());
        open.filter_map(|group| group.name.clone()).inserted()
    }
}

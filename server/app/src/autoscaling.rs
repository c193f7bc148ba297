//! What requests have to do with the autoscaler: its status, and the counts that a new version of a job keeps.

use model::Job;
use state::State;

use super::{App, Jobs};

/// The groups of a submitted job that have a `scaling` block and no count.
pub(super) struct ScaledCounts(Vec<String>);

impl App {
    /// One sentence for each of the job's groups that has a policy with checks.
    pub fn autoscaler_status(&self, state: &State, job: &Job) -> Vec<String> {
        controllers::autoscale::status(state, job, self.options.autoscaling.enabled, self.clock.now_ns())
    }
}

impl Jobs<'_> {
    /// None unless autoscaling is enabled. Must see the job before its defaults are filled in.
    pub(super) fn scaled_counts(self, job: Option<&api::job::Job>) -> ScaledCounts {
        let job = job.filter(|_| self.app.options.autoscaling.enabled);
        let groups = job.into_iter().flat_map(|job| job.task_groups.iter().flatten());
        let open = groups.filter(|group| group.count.is_none() && group.scaling.is_some());
        ScaledCounts(open.filter_map(|group| group.name.clone()).collect())
    }
}

impl ScaledCounts {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Gives each of these groups its count in the current version, within the new limits.
    pub(super) fn keep(&self, current: Option<&Job>, job: &mut Job) {
        for group in job.task_groups.iter_mut().filter(|group| self.0.contains(&group.name)) {
            let old = current.and_then(|current| current.group(&group.name));
            if let Some((old, policy)) = old.zip(group.scaling.as_ref()) {
                group.count = old.count.min(policy.max.unwrap_or(i64::MAX)).max(policy.min.unwrap_or(0));
            }
        }
    }
}

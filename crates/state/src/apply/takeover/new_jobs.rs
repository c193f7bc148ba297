//! Lets a job with data run on although the backup lacks it.

use std::sync::Arc;

use model::job::{Cause, Hold, Origin};
use model::takeover::Found;
use model::{Evaluation, Job, JobStatus, JobType, Trigger};

use crate::apply::Tx;

impl Tx<'_> {
    /// True for a running allocation with data whose `version` is so far stored as that of a purged job, unless an
    /// operator has really purged the job, before the backup or since the restore.
    pub(super) fn must_spare(&self, found: &Found, version: &Job) -> bool {
        let (key, restored_index) = (version.key(), self.state.restored_index);
        let is_purge = |eval: &Arc<Evaluation>| {
            eval.create_index > restored_index && eval.triggered_by == Trigger::JobDeregister
        };
        self.state.job(&key).is_none()
            && self.state.spares_new_job(version)
            && found.goes_on()
            && version.create_index == restored_index
            && version.job_modify_index > self.saved_index()
            && !self.state.evals_of_job(&key).any(is_purge)
    }

    /// Registers the job of a `version` that runs, and returns that version as it is stored then.
    pub(super) fn spare(&mut self, version: Arc<Job>) -> Arc<Job> {
        let key = version.key();
        let known = || self.state.jobs.versions_of(&key, version.create_index);
        let highest = known().map(|job| job.version).max().unwrap_or(version.version);
        let newest = known().filter(|job| job.kind == version.kind).max_by_key(|job| job.job_modify_index);
        let newest = Job {
            status: JobStatus::Pending,
            modify_index: self.index,
            ..Job::clone(newest.unwrap_or(&version))
        };
        let job = match newest.kind {
            // Work runs to its end. Any further version would do it again.
            JobType::Batch | JobType::Sysbatch if newest.version == highest => newest,
            // The kept version is not the present one, so that a revert to it is the decision, as for any other job.
            _ => Job {
                hold: Some(keeping(&newest)),
                version: highest + 1,
                job_modify_index: self.state.restored_index,
                submit_time_ns: self.now_ns,
                origin: Some(Origin::of(Cause::Restore)),
                ..newest
            },
        };
        self.ensure_namespace(&job.namespace);
        if let Some(parent) = job.parent_key() {
            self.count_child(&parent, None, Some(JobStatus::Pending));
        }
        self.put_job(job);
        self.sync_summary_groups(&key);
        let earlier: Vec<_> = self.state.allocs_of_job(&key).cloned().collect();
        self.change_summary(&key, |summary| {
            for alloc in earlier {
                if let Some(counts) = summary.groups.get_mut(&alloc.task_group) {
                    counts.shift(None, alloc.client_status);
                }
            }
        });
        self.state.job_version(&key, version.create_index, version.version).cloned().unwrap_or(version)
    }

    /// No registration has the index of the restore, so that marks the jobs which only the nodes knew.
    pub(super) fn is_spared(&self, job: &Job) -> bool {
        job.create_index == self.state.restored_index
    }

    /// Until an operator decides, a spared job keeps the newest version that any node knows.
    pub(super) fn keep_newest(&mut self, version: &Job, wanted: &Job) {
        let kept = wanted
            .kept_version()
            .and_then(|kept| self.state.job_version(&wanted.key(), wanted.create_index, kept));
        if kept
            .is_some_and(|kept| kept.kind == version.kind && kept.job_modify_index < version.job_modify_index)
        {
            self.put_job(Job { hold: Some(keeping(version)), modify_index: self.index, ..wanted.clone() });
        }
    }
}

fn keeping(version: &Job) -> Box<Hold> {
    Box::new(Hold { kept_version: Some(version.version), ..Hold::default() })
}

//! Lets a job with data run on although the backup lacks it, or keeps it stopped with its files.

use std::sync::Arc;

use model::job::{Cause, Hold, Origin};
use model::takeover::Found;
use model::{Allocation, Evaluation, Job, JobStatus, JobType, Trigger};

use crate::Rule;
use crate::apply::Tx;

impl Tx<'_> {
    /// True for an allocation with data whose `version` is so far stored as that of a purged job, unless an operator has
    /// really purged the job, before the backup or since the restore.
    pub(super) fn must_spare(&self, found: &Found, version: &Arc<Job>) -> bool {
        let (key, restored_index) = (version.key(), self.state.restored_index);
        let is_purge = |eval: &Arc<Evaluation>| {
            eval.create_index > restored_index && eval.triggered_by == Trigger::JobDeregister
        };
        self.state.job(&key).is_none()
            && self.state.spares_new_job(version)
            && (found.goes_on() || self.may_be_awaited(found, version))
            && version.create_index == restored_index
            && version.job_modify_index > self.saved_index()
            && !self.state.evals_of_job(&key).any(is_purge)
    }

    /// True if new servers find a service's ended allocation with files. They cannot tell a stopped job from a purged one.
    /// Other servers can, and keep the stopped ones with the restore itself.
    fn may_be_awaited(&self, found: &Found, version: &Arc<Job>) -> bool {
        let are_new = self.state.takeover().is_some_and(|takeover| takeover.may_lack_nodes);
        if !(are_new && version.kind == JobType::Service && self.has_rule(Rule::FilesBindMembers)) {
            return false;
        }
        let mut alloc = Allocation { job: Arc::clone(version), ..found.alloc.clone() };
        if let Some(report) = &found.report {
            alloc = self.reported(&alloc, report);
        }
        alloc.kept_directories().any(|directory| alloc.has_files_in(&directory))
    }

    /// Registers the job of a `version` that a node knows, and returns that version as it is stored then.
    pub(super) fn spare(&mut self, found: &Found, version: Arc<Job>) -> Arc<Job> {
        let key = version.key();
        let known = self.state.jobs.versions_of(&key, version.create_index);
        let highest = known.map(|job| job.version).max().unwrap_or(version.version);
        let newest = self.newest_of_nodes(&version);
        // Work runs to its end. Any further version would do it again.
        let job = match newest.kind.runs_to_completion() && newest.version == highest {
            true => newest,
            false => self.in_place_of(newest, highest + 1, found.goes_on()),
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

    /// True for a job that is stopped only because no node has reported a running allocation of it so far.
    pub(super) fn is_spared_as_stopped(&self, job: &Job) -> bool {
        self.is_spared(job)
            && job.stop
            && job.job_modify_index == self.state.restored_index
            && self.has_rule(Rule::FilesBindMembers)
    }

    /// Gives such a job the newest version that any node knows, and lets it go on if `found` runs with data.
    pub(super) fn revise_stopped(&mut self, found: &Found, version: &Job, stopped: &Job) {
        let goes_on = found.goes_on() && self.state.spares_new_job(version);
        let job = self.in_place_of(self.newest_of_nodes(version), stopped.version, goes_on);
        if goes_on {
            self.put_job(job);
        } else if !job.same_specification(stopped) {
            self.put_job(Job { status: stopped.status, ..job });
        }
        self.sync_summary_groups(&stopped.key());
    }

    /// The newest version of the same type that an inventory has brought.
    fn newest_of_nodes(&self, version: &Job) -> Job {
        let key = version.key();
        let known = self.state.jobs.versions_of(&key, version.create_index);
        let known = known.filter(|job| job.kind == version.kind && !self.is_spared_as_stopped(job));
        let newest = known.max_by_key(|job| job.job_modify_index).map_or(version, |job| &**job);
        Job { status: JobStatus::Pending, modify_index: self.index, ..newest.clone() }
    }

    /// The kept version is not the present one, so that a revert to it is the decision, as for any other job.
    fn in_place_of(&self, newest: Job, version: u64, goes_on: bool) -> Job {
        Job {
            hold: goes_on.then(|| keeping(&newest)),
            stop: newest.stop || !goes_on,
            version,
            job_modify_index: self.state.restored_index,
            submit_time_ns: self.now_ns,
            origin: Some(Origin::of(Cause::Restore)),
            ..newest
        }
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

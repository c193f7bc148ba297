//! Finds a place in a job's history for a version that only the nodes know.

use std::sync::Arc;

use model::id::RolloutId;
use model::job::{Cause, Origin};
use model::takeover::Found;
use model::{Job, JobKey, JobStatus};

use crate::apply::Tx;
use crate::{RowKey, Rule};

impl Tx<'_> {
    /// The stored version for an allocation, whose node has it as `theirs`.
    pub(super) fn version_for(&mut self, found: &Found, theirs: &Job) -> Arc<Job> {
        // Version numbers are given out again after each restore, so they do not tell versions apart.
        let made = (self.before_restore(theirs.job_modify_index), theirs.submit_time_ns);
        let stored = self.state.jobs.stored_versions(&theirs.key());
        let stored =
            stored.iter().find(|version| (version.job_modify_index, version.submit_time_ns) == made).cloned();
        let version = stored.unwrap_or_else(|| self.add_version(theirs));
        if self.must_spare(found, &version) {
            return self.spare(found, version);
        }
        if let Some(wanted) = self
            .state
            .job(&version.key())
            .filter(|current| current.create_index == version.create_index)
            .cloned()
        {
            if wanted.version == version.version {
                self.note_start(found, &wanted);
            } else if self.is_spared_as_stopped(&wanted) {
                self.revise_stopped(found, &version, &wanted);
            } else if self.is_spared(&wanted) {
                self.keep_newest(&version, &wanted);
            } else {
                self.decide_hold(found, &version, &wanted);
            }
        }
        version
    }

    fn add_version(&mut self, theirs: &Job) -> Arc<Job> {
        let mut job = Job {
            job_modify_index: self.before_restore(theirs.job_modify_index),
            modify_index: self.index,
            rollout_id: RolloutId::NIL,
            stable: false,
            hold: None,
            version_tag: None,
            ..theirs.clone()
        };
        let is_work = job.kind.runs_to_completion();
        let launches = |parent: &_| self.state.job(parent).is_some_and(|parent| parent.launches_children());
        // A child that is older than the backup and has no row has ended, and was collected.
        let was_collected =
            job.create_index <= self.saved_index() && self.has_rule(Rule::CollectedWorkStaysAway);
        if !was_collected
            && let Some(parent) =
                job.parent_key().filter(launches).filter(|_| self.state.job(&job.key()).is_none())
        {
            return self.add_child(&parent, job);
        }
        let succeeds = |other: &&Arc<Job>| {
            other.kind == job.kind
                && !other.launches_children()
                && (!is_work || other.job_modify_index < job.job_modify_index)
        };
        let Some(wanted) = self.state.job(&job.key()).filter(succeeds).cloned() else {
            return self.add_as_purged(job);
        };
        job.create_index = wanted.create_index;
        take_mount_flags(&mut job, &wanted);
        if is_work {
            // To return to the backup's version would do its work again.
            let job = Job { version: job.version.max(wanted.version + 1), status: wanted.status, ..job };
            self.put_job(job.clone());
            self.sync_summary_groups(&job.key());
            return Arc::new(job);
        }
        let source = self.state.job_submission(&job.key(), wanted.version).cloned();
        // The version that an earlier inventory has caused moves up, so that the nodes' versions keep their numbers.
        if wanted.job_modify_index == self.state.restored_index && !self.state.may_schedule(&job.key()) {
            self.remove_unused_version(&job.key(), wanted.create_index, wanted.version);
        }
        let job = self.add_under_free_number(job);
        if job.version >= wanted.version {
            self.want_again(&wanted, job.version + 1);
        } else {
            self.put_job(Job::clone(&wanted));
        }
        self.keep_submission(&job.key(), source.as_deref());
        job
    }

    /// A child is work of a job that the backup has. Its row also keeps a repeated dispatch from running it again.
    fn add_child(&mut self, parent: &JobKey, child: Job) -> Arc<Job> {
        // The schedule would make up for this launch.
        if self.state.periodic_launch(parent).is_some_and(|last| last < child.submit_time_ns) {
            self.put_launch(parent, child.submit_time_ns.min(self.now_ns));
        }
        let child = Job {
            create_index: self.before_restore(child.create_index),
            status: JobStatus::Pending,
            ..child
        };
        self.put_job(child.clone());
        self.sync_summary_groups(&child.key());
        self.count_child(parent, None, Some(JobStatus::Pending));
        Arc::new(child)
    }

    /// Stores the version of a job that the backup lacks, so that its allocations hold their room and volumes until they
    /// have ended.
    fn add_as_purged(&mut self, job: Job) -> Arc<Job> {
        // The version must not become part of the history of a job that runs on under the same name.
        let is_taken = self.state.job(&job.key()).is_some_and(|current| self.is_spared(current));
        self.add_under_free_number(Job {
            create_index: self.state.restored_index - u64::from(is_taken),
            status: JobStatus::Dead,
            ..job
        })
    }

    fn add_under_free_number(&mut self, mut job: Job) -> Arc<Job> {
        let key = job.key();
        while self.state.job_version(&key, job.create_index, job.version).is_some() {
            job.version += 1;
        }
        let job = Arc::new(job);
        self.dirty.push(RowKey::job_version(&(key.clone(), job.create_index, job.version)));
        self.state.jobs.put_version(&key, job.clone());
        job
    }

    /// Makes what the backup wants the newest version, as a revert does. The index of the restore marks such a version.
    pub(super) fn want_again(&mut self, wanted: &Job, version: u64) {
        // An earlier inventory may have shown another revision.
        let is_revert =
            wanted.job_modify_index == self.state.restored_index && self.state.revisions(wanted).is_new();
        let versions = self.state.job_versions(&wanted.key());
        let mut since = versions.iter().take_while(|later| later.version >= wanted.version);
        let is_same_revision = !is_revert && since.all(|later| later.same_revision(wanted));
        let again = Job {
            version,
            modify_index: self.index,
            job_modify_index: wanted.job_modify_index.max(self.state.restored_index),
            submit_time_ns: self.now_ns,
            rollout_id: RolloutId::NIL,
            stable: false,
            origin: Some(Origin::of(Cause::Restore)),
            version_tag: None,
            ..wanted.clone()
        };
        self.put_next_version(wanted, again, is_same_revision);
    }
}

/// An agent stores a job without its mount flags, which may hold passwords.
fn take_mount_flags(job: &mut Job, saved: &Job) {
    for group in &mut job.task_groups {
        for (name, request) in group.volumes.iter_mut() {
            let saved =
                saved.group(&group.name).and_then(|group| group.volumes.get(name)?.mount_options.as_ref());
            if let Some((own, saved)) =
                request.mount_options.as_mut().filter(|options| options.mount_flags.is_empty()).zip(saved)
            {
                own.mount_flags.clone_from(&saved.mount_flags);
            }
        }
    }
}

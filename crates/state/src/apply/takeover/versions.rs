//! Finds a place in a job's history for a version that only the nodes know, and decides which version the job wants.

use std::sync::Arc;

use model::id::RolloutId;
use model::job::{Cause, Hold, Origin};
use model::takeover::Found;
use model::{DeploymentStatus, Job, JobStatus, JobType};

use crate::RowKey;
use crate::apply::Tx;

impl Tx<'_> {
    /// The stored version for an allocation, whose node has it as `theirs`.
    pub(super) fn version_for(&mut self, found: &Found, theirs: &Job) -> Arc<Job> {
        // Version numbers are given out again after each restore, so they do not tell versions apart.
        let made = (self.before_restore(theirs.job_modify_index), theirs.submit_time_ns);
        let stored = self.state.jobs.stored_versions(&theirs.key());
        let stored = stored.iter().find(|own| (own.job_modify_index, own.submit_time_ns) == made).cloned();
        let version = stored.unwrap_or_else(|| self.add_version(theirs));
        if let Some(wanted) =
            self.state.job(&version.key()).filter(|own| own.create_index == version.create_index).cloned()
        {
            if wanted.version == version.version {
                self.note_start(found, &wanted);
            } else if wanted.job_modify_index == self.state.restored_index {
                self.keep_if_precious(found, &version, &wanted);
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
        let is_work = matches!(job.kind, JobType::Batch | JobType::Sysbatch);
        let succeeds = |own: &&Arc<Job>| {
            own.kind == job.kind
                && !own.launches_children()
                && (!is_work || own.job_modify_index < job.job_modify_index)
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

    /// Stores the version of a job that the backup lacks, so that its allocations hold their room and volumes until they
    /// have ended.
    fn add_as_purged(&mut self, job: Job) -> Arc<Job> {
        // The schedule would make up for this launch.
        let is_missed =
            |parent: &_| self.state.periodic_launch(parent).is_some_and(|last| last < job.submit_time_ns);
        if let Some(parent) = job.parent_key().filter(is_missed) {
            self.put_launch(&parent, job.submit_time_ns.min(self.now_ns));
        }
        self.add_under_free_number(Job {
            create_index: self.state.restored_index,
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
    fn want_again(&mut self, wanted: &Job, version: u64) {
        self.put_job(Job {
            version,
            modify_index: self.index,
            job_modify_index: wanted.job_modify_index.max(self.state.restored_index),
            submit_time_ns: self.now_ns,
            rollout_id: RolloutId::NIL,
            stable: false,
            origin: Some(Origin::of(Cause::Restore)),
            only_counts: false,
            has_failed: false,
            version_tag: None,
            ..wanted.clone()
        });
    }

    /// The backup's version has started since, so it waits no longer.
    fn note_start(&mut self, found: &Found, wanted: &Job) {
        let mut job = Job { modify_index: self.index, ..wanted.clone() };
        job.hold = job.hold.take().filter(|_| !wanted.is_queued()).and_then(|mut hold| {
            hold.groups.retain(|name| *name != found.alloc.task_group);
            (!hold.groups.is_empty()).then_some(hold)
        });
        if job.hold != wanted.hold {
            self.put_job(job.clone());
        }
        // Only a deployment that has this allocation too can keep the pace of the update, and come to an end.
        let deployment = found.alloc.deployment_id;
        let is_outside = match self.state.open_deployment(wanted).filter(|own| own.status.active()) {
            Some(own) => own.id != deployment && own.task_groups.contains_key(&found.alloc.task_group),
            None => !deployment.is_nil() && self.state.deployment(deployment).is_none() && !wanted.stable,
        };
        if is_outside {
            self.want_again(&job, job.version + 1);
            self.keep_submission(&job.key(), None);
        }
    }

    /// Holds the backup's version back if it must not replace a newer one unasked: it might not read the data that the
    /// newer one has written, or its own deployment had failed or was paused.
    fn keep_if_precious(&mut self, found: &Found, version: &Job, wanted: &Job) {
        let Some(group) = version.group(&found.alloc.task_group) else { return };
        let saved_index = self.saved_index();
        let supersedes =
            |own: &Arc<Job>| (version.job_modify_index + 1..=saved_index).contains(&own.job_modify_index);
        if self.state.jobs.stored_versions(&wanted.key()).iter().any(supersedes)
            || found.alloc.terminal()
            || wanted.kept_version() >= Some(version.version)
        {
            return;
        }
        let has_data =
            !group.volumes.is_empty() || group.ephemeral_disk.sticky || group.ephemeral_disk.migrate;
        let count = wanted.group(&group.name).filter(|_| !wanted.stop).map_or(0, |own| own.count);
        let was_halted = self.state.latest_deployment(&wanted.key()).is_some_and(|own| {
            let of = self.state.job_version(&wanted.key(), own.job_create_index, own.job_version);
            matches!(own.status, DeploymentStatus::Failed | DeploymentStatus::Paused)
                && of.is_some_and(|of| !of.only_counts && of.same_specification(wanted))
        });
        if (has_data || was_halted) && (count < group.count || !version.same_release(wanted)) {
            let hold = Some(Box::new(Hold { kept_version: Some(version.version), ..Hold::default() }));
            self.put_job(Job { hold, stop: false, modify_index: self.index, ..wanted.clone() });
        }
    }
}

/// An agent stores a job without its mount flags, which may hold passwords.
fn take_mount_flags(job: &mut Job, saved: &Job) {
    for group in &mut job.task_groups {
        for (name, request) in group.volumes.iter_mut() {
            let saved =
                saved.group(&group.name).and_then(|own| own.volumes.get(name)?.mount_options.as_ref());
            if let Some((own, saved)) =
                request.mount_options.as_mut().filter(|own| own.mount_flags.is_empty()).zip(saved)
            {
                own.mount_flags.clone_from(&saved.mount_flags);
            }
        }
    }
}

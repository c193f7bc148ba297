//! Decides, by the allocations that the nodes report, whether the version that a backup wants may go on.

use std::sync::Arc;

use model::alloc::Leaving;
use model::job::{Cause, Hold, Origin};
use model::takeover::Found;
use model::{Allocation, Job, JobType};

use crate::Rule;
use crate::apply::Tx;

impl Tx<'_> {
    /// The backup's version has started since, so it waits no longer.
    pub(super) fn note_start(&mut self, found: &Found, wanted: &Job) {
        let mut job = Job { modify_index: self.index, ..wanted.clone() };
        job.hold = job.hold.take().filter(|_| !wanted.is_queued()).and_then(|mut hold| {
            hold.groups.retain(|name| *name != found.alloc.task_group);
            (!hold.groups.is_empty()).then_some(hold)
        });
        // An operator has cancelled this work, so it must not begin again.
        job.stop |= job.kind.runs_to_completion() && found.alloc.leaving() == Some(Leaving::JobStopped);
        if job.hold != wanted.hold || job.stop != wanted.stop {
            self.put_job(job.clone());
        }
        // If the allocation shows that the rollout has gone past the backup's, a new deployment takes in all that runs.
        let deployment = found.alloc.deployment_id;
        let has_gone_on =
            match self.state.open_deployment(wanted).filter(|deployment| deployment.status.active()) {
                Some(own) => own.task_groups.get(&found.alloc.task_group).is_some_and(|group| {
                    let was_promoted = group.awaits_promotion()
                        && found.alloc.create_index >= own.create_index
                        && !found.alloc.is_canary();
                    own.id != deployment || was_promoted
                }),
                None => {
                    !deployment.is_nil()
                        && self.state.deployment(deployment).is_none()
                        && !self.state.revisions(wanted).is_stable()
                }
            };
        if has_gone_on {
            self.want_again(&job, job.version + 1);
            self.keep_submission(&job.key(), None);
        }
    }

    /// Holds `wanted` back or lets it go, if `version` is the newest that the nodes know.
    pub(super) fn decide_hold(&mut self, found: &Found, version: &Job, wanted: &Job) {
        let (key, restored_index) = (wanted.key(), self.state.restored_index);
        if wanted.kept_version() == Some(version.version) && self.has_rule(Rule::KeptVersionsStayKept) {
            return;
        }
        let versions = || self.state.jobs.versions_of(&key, wanted.create_index);
        let saved = versions().filter(|job| job.job_modify_index <= self.known_index(&key));
        // The index is that of an earlier backup if this one is from the middle of a takeover.
        let saved = saved.max_by_key(|job| job.job_modify_index).or_else(|| versions().next());
        let Some(saved) = saved else { return };
        let supersedes = |later: &Arc<Job>| {
            (version.job_modify_index + 1..restored_index).contains(&later.job_modify_index)
                && later.origin.as_ref().is_none_or(|origin| origin.cause != Cause::Restore)
        };
        // A new count says nothing about which revision the operator wants.
        let is_decided = || {
            wanted.job_modify_index > restored_index
                && (wanted.stop || wanted.is_revert() || !wanted.same_revision(saved))
        };
        // If the node comes after its allocation was replaced, a hold would keep nothing.
        let replaces_it = |other: &Arc<Allocation>| {
            other.create_index > restored_index
                && other.name == found.alloc.name
                && other.job.kind == JobType::Service
                && other.job.same_revision(saved)
        };
        let is_too_late = || !self.state.awaits_nodes() && self.state.allocs_of_job(&key).any(replaces_it);
        let stays_stopped = wanted.stop && (!found.goes_on() || is_decided());
        if stays_stopped
            && self.state.is_undecided(wanted)
            && version.job_modify_index > saved.job_modify_index
            && !versions().any(supersedes)
            && !version.same_revision(wanted)
            && self.state.needs_decision(version, saved)
        {
            self.make_revert_target(version);
            return self.stop_in_version(wanted, version);
        }
        if version.job_modify_index <= saved.job_modify_index
            || versions().any(supersedes) && !wanted.stop
            || stays_stopped
            || !self.state.waits_beyond_restore(wanted) && (is_decided() || is_too_late())
        {
            return;
        }
        // A backup from the middle of a takeover may want a revision that an operator has registered during it.
        let is_its_own = wanted.job_modify_index <= restored_index && !wanted.same_revision(saved);
        let saved = if is_its_own { wanted } else { saved };
        let kept_version = self.state.needs_decision(version, saved).then_some(version.version);
        if kept_version != wanted.kept_version() {
            let hold = kept_version.map(|_| Box::new(Hold { kept_version, ..Hold::default() }));
            self.put_job(Job { hold, stop: false, modify_index: self.index, ..wanted.clone() });
        }
        if kept_version.is_some() {
            self.make_revert_target(version);
        }
    }

    /// Its deployment is lost. Without this, a later release that fails would bring the backup's version to the newer data.
    fn make_revert_target(&mut self, kept: &Job) {
        if !kept.stable && self.has_rule(Rule::KeptVersionsAreStable) {
            self.put_version(Job { stable: true, ..kept.clone() });
        }
    }

    /// Gives a job that stays stopped the content of a `newer` version, because `job start` runs what is stored.
    fn stop_in_version(&mut self, stopped: &Job, newer: &Job) {
        let mut job = Job {
            stop: true,
            version: stopped.version + 1,
            status: stopped.status,
            modify_index: self.index,
            job_modify_index: stopped.job_modify_index.max(self.state.restored_index),
            submit_time_ns: self.now_ns,
            origin: Some(Origin::of(Cause::Restore)),
            ..newer.clone()
        };
        job.scaling_policies_mut().for_each(|policy| policy.enabled = Some(false));
        self.put_next_version(stopped, job, false);
        self.sync_summary_groups(&stopped.key());
    }
}

//! A job's history: which versions stay, and what a new one takes over from those before it.

use std::sync::Arc;

use model::id::{DeploymentId, JobKey};
use model::injected_faults::{self, Bug};
use model::job::{JobSubmission, KeptFailure, Origin, VersionTag};
use model::{Deployment, DeploymentStatus, Job};

use super::Tx;
use crate::row::RowKey;
use crate::table::Table;
use crate::{Gate, Rule};

impl Tx<'_> {
    /// Stores the version that follows `before`, with its place among the revisions.
    pub(super) fn put_next_version(&mut self, before: &Job, job: Job, is_same_revision: bool) {
        self.put_version_after(before, Job { kept_failure: None, ..job }, is_same_revision);
    }

    /// Stores a version that sets the counts of these groups.
    pub(super) fn put_scaled_version<'g>(
        &mut self,
        before: &Job,
        job: Job,
        groups: impl Iterator<Item = &'g String>,
    ) {
        let kept_failure = self.failure_to_keep(before).map(|deployment_id| {
            let mut scaled_groups =
                before.kept_failure.as_ref().map(|kept| kept.scaled_groups.clone()).unwrap_or_default();
            scaled_groups.extend(groups.cloned());
            Box::new(KeptFailure { deployment_id, scaled_groups })
        });
        self.put_version_after(before, Job { kept_failure, ..job }, true);
    }

    /// The failed deployment that a new count must not begin again. If the revision runs everywhere and has only lacked
    /// room for its count, another count is the remedy.
    fn failure_to_keep(&self, job: &Job) -> Option<DeploymentId> {
        if !self.has_rule(Rule::ScalingKeepsFailure)
            || job.stop
            || injected_faults::is_active(Bug::ScalingDeploysFailure)
        {
            return None;
        }
        let deployment = self.state.open_deployment(job)?;
        let is_stopped = |group| self.state.gate(job, group, Some(deployment)) == Gate::Failed;
        let only_lacked_room = || {
            job.kept_failure.is_none()
                && deployment.shows_that_it_works()
                && self.state.allocs_of_job(&job.key()).all(|alloc| alloc.terminal() || alloc.is_of(job))
        };
        (job.task_groups.iter().any(is_stopped) && !only_lacked_room()).then_some(deployment.id)
    }

    fn put_version_after(&mut self, before: &Job, mut job: Job, is_same_revision: bool) {
        job.task_groups.share_with(&before.task_groups);
        // A stopped version begins no revision, because no revert returns to it.
        let continues_revision = is_same_revision
            && (before.continues_revision || !before.stop)
            && self.has_rule(Rule::CountsAreNoRevisions);
        let only_counts =
            continues_revision && !job.stop && job.kept_failure.is_none() && self.may_be_scaled(before);
        let has_pins = job.task_groups.iter().any(|group| group.pinning_volumes().next().is_some());
        self.put_job(Job { continues_revision, only_counts, has_worked: false, excused: None, ..job });
        if has_pins && self.has_rule(Rule::ProtectedGroupsKeepTheirVolumes) {
            self.pin_for_version(before);
        }
    }

    /// Notes that a version turns out to change no more than counts.
    pub(super) fn mark_as_count(&mut self, job: &Job) {
        if !job.only_counts {
            self.put_version(Job { only_counts: true, ..job.clone() });
        }
    }

    /// False for a revision that has not yet taken the place of a stable one. A new count then goes on with that revision,
    /// and can be reverted as it can.
    fn may_be_scaled(&self, job: &Job) -> bool {
        let displaces = || {
            let stable = self.state.job_versions(&job.key()).into_iter().find(|version| version.stable);
            stable.is_some_and(|stable| !stable.same_revision(job))
        };
        // A revision that needs no deployment never becomes stable.
        let is_deployed =
            job.task_groups.iter().any(|group| group.count > 0 && group.rolling_update().is_some());
        job.only_counts || !is_deployed || !displaces()
    }

    /// Stores what a deployment's end shows in the version that began its revision, because a collection removes the
    /// deployment, and later counts remove the versions in between.
    pub(super) fn note_what_has_worked(&mut self, deployment: &Deployment) {
        let has_worked = match deployment.status {
            DeploymentStatus::Successful => true,
            DeploymentStatus::Cancelled => deployment.shows_that_it_works(),
            DeploymentStatus::Failed => {
                deployment.shows_that_it_works() && self.state.only_lacked_room(deployment)
            }
            _ => false,
        };
        if !has_worked || !self.has_rule(Rule::RevisionsRememberSuccess) {
            return;
        }
        let versions = self.state.job_versions(&deployment.job_key());
        let mut up_to_it = versions.iter().skip_while(|job| !deployment.is_of(job));
        let Some(revision) = up_to_it.find(|job| !job.continues_revision) else { return };
        let becomes_stable = deployment.is_of(revision) && deployment.status == DeploymentStatus::Successful;
        if !(becomes_stable || revision.stable || revision.has_worked) {
            self.put_version(Job { has_worked: true, ..(**revision).clone() });
        }
    }

    /// The tag of a version that is made from `job`.
    pub(super) fn kept_tag(&self, job: &Job) -> Option<VersionTag> {
        job.version_tag.clone().filter(|_| !self.has_rule(Rule::VersionsBorrowNothing))
    }

    /// The origin that a new version stores.
    pub(super) fn kept_origin(&self, origin: Option<Box<Origin>>) -> Option<Box<Origin>> {
        origin.filter(|_| self.has_rule(Rule::VersionsKnowTheirOrigin))
    }

    /// Removes the versions that have left the job's history.
    pub(super) fn prune_versions(&mut self, key: &JobKey) {
        let old = self.state.versions_by_history(key).filter(|(_, is_kept)| !is_kept);
        for (incarnation, version) in old.map(|(job, _)| (job.create_index, job.version)).collect::<Vec<_>>()
        {
            self.remove_unused_version(key, incarnation, version);
        }
    }

    /// Removes a version unless an allocation still refers to it.
    pub(super) fn remove_unused_version(&mut self, key: &JobKey, incarnation: u64, version: u64) {
        let mut allocs = self.state.allocs_of_job(key);
        if allocs.any(|alloc| alloc.job_create_index == incarnation && alloc.job_version == version) {
            return;
        }
        drop(allocs);
        let name = (key.clone(), incarnation, version);
        self.state.jobs.remove_version(key, incarnation, version);
        self.dirty.push(RowKey::job_version(&name));
        if self.state.jobs.submissions.remove(&name).is_some() {
            self.dirty.push(RowKey::submission(&name));
            self.touch_table_for_watchers(Table::Jobs);
        }
    }

    /// Stores the source of the current version. Without one, it gets that of the version before, if that is the same
    /// revision.
    pub(super) fn keep_submission(&mut self, key: &JobKey, given: Option<&JobSubmission>) {
        let Some(job) = self.state.job(key) else { return };
        let Some(submission) = given.or_else(|| self.inherited_submission(key, job)) else { return };
        let kept = JobSubmission {
            job_id: job.id.clone(),
            namespace: job.namespace.clone(),
            version: job.version,
            job_modify_index: job.job_modify_index,
            ..submission.clone()
        };
        let name = (key.clone(), job.create_index, job.version);
        if self.state.jobs.submissions.get(&name).is_none_or(|stored| **stored != kept) {
            self.dirty.push(RowKey::submission(&name));
            self.state.jobs.submissions.insert(name, kept.into());
            self.touch_table_for_watchers(Table::Jobs);
        }
    }

    fn inherited_submission(&self, key: &JobKey, job: &Job) -> Option<&JobSubmission> {
        let version = job.version.checked_sub(1)?;
        let submission = self.state.job_submission(key, version)?;
        let describes_it = |before: &Arc<Job>| {
            self.state.job_submission(key, job.version).is_none() && before.same_revision(job)
        };
        let fits = !self.has_rule(Rule::VersionsBorrowNothing)
            || self.state.job_version(key, job.create_index, version).is_some_and(describes_it);
        fits.then_some(submission)
    }
}

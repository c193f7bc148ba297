//! A job's revisions, computed from its history. A revision is a version that changes more than counts, with the later
//! versions that only scale, stop or start it.
//!
//! `apply/versions.rs` writes the flags of a version that say so, and only this file reads them.

use std::sync::Arc;

use model::job::Cause;
use model::{Deployment, DeploymentStatus, Job, JobType, TaskGroup};

use super::State;

/// The revisions of a job, as seen from the version that is wanted. Each answer is computed when it is asked for.
#[derive(Clone, Copy)]
pub struct Revisions<'a> {
    state: &'a State,
    wanted: &'a Job,
}

impl State {
    pub fn revisions<'a>(&'a self, wanted: &'a Job) -> Revisions<'a> {
        Revisions { state: self, wanted }
    }
}

impl Revisions<'_> {
    /// True if the wanted version begins its revision, and so stands for it in the history.
    pub fn is_new(self) -> bool {
        !self.wanted.continues_revision
    }

    /// True if the wanted version only changes the counts of a revision that is rolled out.
    pub fn changes_only_counts(self) -> bool {
        self.wanted.only_counts
    }

    /// True if a deployment of the wanted version has succeeded, or an operator has said that it is stable.
    pub fn is_stable(self) -> bool {
        self.wanted.stable
    }

    /// True if the wanted version is stable, or its deployment has succeeded although it is not.
    pub fn is_rolled_out(self) -> bool {
        let key = self.wanted.key();
        let has_succeeded = |deployment: &Deployment| {
            deployment.is_of(self.wanted) && deployment.status == DeploymentStatus::Successful
        };
        self.wanted.stable || self.state.deployments_of_job(&key).any(|deployment| has_succeeded(deployment))
    }

    /// True if a failed deployment has brought the wanted revision back.
    pub fn is_automatic_revert(self) -> bool {
        let is_revert =
            |job: &Job| job.origin.as_ref().is_some_and(|origin| origin.cause == Cause::AutoRevert);
        if self.is_new() {
            return is_revert(self.wanted);
        }
        self.history().find(|job| !job.continues_revision).is_some_and(|first| is_revert(&first))
    }

    /// The newest version that may have taken allocations away. Later ones never got their promotion or their turn.
    pub fn in_force(self) -> Option<Arc<Job>> {
        let key = self.wanted.key();
        let has_canaries = |group: &TaskGroup| {
            group.count > 0 && group.update.as_ref().is_some_and(|update| update.canary > 0)
        };
        let is_in_force = |job: &Arc<Job>| {
            let may_wait =
                !job.only_counts && (job.takes_turns() || job.task_groups.iter().any(has_canaries));
            let mut deployments = self.state.deployments_of_job(&key);
            !may_wait
                || job.stable
                || deployments.any(|deployment| deployment.is_of(job) && !deployment.keeps_surplus())
        };
        self.history().filter(|job| !job.stop).find(is_in_force)
    }

    /// The newest version of another revision that has worked. Without deployments, which alone could show that, every
    /// revision counts that did not wait for another job.
    pub fn last_good(self) -> Option<Arc<Job>> {
        let has_worked = |job: &Job| {
            let is_judged = matches!(job.kind, JobType::Service | JobType::System)
                && job.task_groups.iter().any(|group| group.rolling_update().is_some());
            job.stable || job.has_worked || !is_judged && job.hold.is_none()
        };
        self.history().find(|job| !job.stop && has_worked(job) && !job.same_revision(self.wanted))
    }

    /// The newest stable version, and the newest that only scales it, whether or not there was room for that.
    pub(crate) fn stable(self) -> Option<(Arc<Job>, Arc<Job>)> {
        let stable = self.history().find(|job| job.stable)?;
        let is_scaled =
            |job: &Arc<Job>| job.only_counts && job.version > stable.version && job.same_revision(&stable);
        let scaled = self.history().find(is_scaled).unwrap_or_else(|| stable.clone());
        Some((stable, scaled))
    }

    /// True if an automatic revert would find another revision to return to.
    pub fn can_revert(self) -> bool {
        !self.changes_only_counts()
            && self.stable().is_some_and(|(stable, _)| !stable.same_revision(self.wanted))
    }

    /// The number of the newest stable version in which this group may run.
    pub fn stable_with(self, group: &str) -> Option<u64> {
        let has_group = |job: &Job| job.group(group).is_some_and(|group| !job.holds(group));
        self.history().find(|job| job.stable && has_group(job)).map(|job| job.version)
    }

    /// Newest first.
    fn history(self) -> impl Iterator<Item = Arc<Job>> {
        self.state.job_versions(&self.wanted.key()).into_iter()
    }
}

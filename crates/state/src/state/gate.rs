//! Whether a job's present version may go on in one of its groups. The scheduler, the drainer and the explanations all
//! read this.

use model::{Deployment, DeploymentStatus, GroupDeployment, Job, TaskGroup};

use super::State;

/// The later ones hold up more. Where the version may not advance, a lost allocation returns in the version that it had.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gate {
    Open,
    /// The job waits in its parent's queue.
    Queue,
    /// The group waits for another job.
    Dependency,
    /// A version that is newer than the restored backup runs on until an operator decides.
    Decision,
    /// Only canaries start until they are promoted.
    Canaries,
    /// Other regions come first.
    Turn,
    Paused,
    /// The deployment has failed, but the version only scales a revision that has worked, or returns to one by an
    /// automatic revert. What is missing still starts when there is room.
    Short,
    Failed,
    /// The deployment has failed while other regions came first.
    FailedBeforeTurn,
}

impl Gate {
    /// True if the version may take the place of an older one.
    pub fn advances(self) -> bool {
        self == Gate::Open
    }

    /// True if the version may update nothing, not even in place or with a canary.
    pub fn is_halted(self) -> bool {
        !matches!(self, Gate::Open | Gate::Canaries)
    }

    /// True if a name that has no allocation gets one.
    pub fn fills(self) -> bool {
        matches!(self, Gate::Open | Gate::Short)
    }

    /// False while the version may not start at all, not even on a node that has no older one.
    pub fn has_begun(self) -> bool {
        !matches!(self, Gate::Queue | Gate::Dependency | Gate::Decision | Gate::Turn | Gate::FailedBeforeTurn)
    }
}

impl State {
    /// The newest deployment of this version, if it is active or has failed.
    pub fn open_deployment(&self, job: &Job) -> Option<&Deployment> {
        let key = job.key();
        let own = self.deployments_of_job(&key).filter(|deployment| deployment.is_of(job));
        let newest = own.max_by_key(|deployment| (deployment.create_index, deployment.id))?;
        (newest.status.active() || newest.status == DeploymentStatus::Failed).then_some(newest)
    }

    /// True if all that can have gone wrong in a deployment is that a new count found no room. That says nothing against
    /// the revision, and mends itself.
    pub fn only_lacked_room(&self, deployment: &Deployment) -> bool {
        let job =
            self.job_version(&deployment.job_key(), deployment.job_create_index, deployment.job_version);
        job.is_some_and(|job| self.revisions(job).changes_only_counts())
            && !deployment.has_unhealthy()
            && !deployment.keeps_surplus()
    }

    /// True if a failed deployment leaves nothing for an operator to do: it [only lacked room](Self::only_lacked_room),
    /// or it is an automatic revert that has replaced all of the broken revision.
    pub fn mends_itself(&self, deployment: &Deployment) -> bool {
        let key = deployment.job_key();
        let has_reverted = |job: &Job| {
            deployment.is_of(job)
                && self.is_sound_revert(job, deployment)
                && self
                    .allocs_of_job(&key)
                    .all(|alloc| alloc.terminal() || alloc.is_of(job) || alloc.job.same_revision(job))
        };
        self.only_lacked_room(deployment) || self.job(&key).is_some_and(|job| has_reverted(job))
    }

    fn is_sound_revert(&self, job: &Job, deployment: &Deployment) -> bool {
        !deployment.has_unhealthy()
            && !deployment.keeps_surplus()
            && self.revisions(job).is_automatic_revert()
    }

    /// `deployment` is the [open one](State::open_deployment), or one that is about to be created.
    pub fn gate(&self, job: &Job, group: &TaskGroup, deployment: Option<&Deployment>) -> Gate {
        let progress = deployment.and_then(|deployment| deployment.task_groups.get(&group.name));
        // A deployment that takes turns covers the groups without `update` too.
        let covering = deployment.filter(|deployment| progress.is_some() || !deployment.rollout_id.is_nil());
        match covering.map(|deployment| (deployment.status, deployment.awaits_turn)) {
            Some((DeploymentStatus::Failed, true)) => Gate::FailedBeforeTurn,
            Some((_, true)) => Gate::Turn,
            _ if job.is_queued() => Gate::Queue,
            _ if job.kept_version().is_some() => Gate::Decision,
            _ if job.holds(group) => Gate::Dependency,
            // With canaries it has tried to replace an older revision, although none was stable.
            Some((DeploymentStatus::Failed, _))
                if self.revisions(job).changes_only_counts()
                    && !deployment.is_some_and(Deployment::keeps_surplus)
                    || deployment.is_some_and(|deployment| self.is_sound_revert(job, deployment)) =>
            {
                Gate::Short
            }
            Some((DeploymentStatus::Failed, _)) => Gate::Failed,
            Some((DeploymentStatus::Paused, _)) => Gate::Paused,
            _ if progress.is_some_and(GroupDeployment::awaits_promotion) => Gate::Canaries,
            _ => Gate::Open,
        }
    }
}

//! How far the update of one group may go in this evaluation, for services and system jobs alike.

use model::injected_faults::{self, Bug};
use model::{
    Allocation, ClientStatus, Deployment, DeploymentStatus, GroupDeployment, Job, JobType, TaskGroup,
};
use state::State;

use super::ReconcileInput;

pub(crate) struct Rollout<'a> {
    state: &'a State,
    /// This version's active or failed deployment, if it covers the group. One that takes turns covers all.
    deployment: Option<&'a Deployment>,
    pub(crate) progress: Option<&'a GroupDeployment>,
    /// `None` if nothing paces the update.
    max_parallel: Option<usize>,
    /// The version has been deployed before, so only stragglers are left, and they need no canaries.
    pub(crate) proven: bool,
    /// Canaries have to be promoted first.
    pub(crate) canarying: bool,
    /// The version waits for a queue or for other jobs.
    pub(crate) held: bool,
    /// The places that the deployment has taken and not yet made healthy.
    unproven: usize,
    /// In one of them an allocation has crashed or was found unhealthy.
    troubled: bool,
}

impl<'a> Rollout<'a> {
    pub(crate) fn new(input: &ReconcileInput<'a>, job: &Job, group: &TaskGroup) -> Self {
        let update =
            group.rolling_update().filter(|_| matches!(job.kind, JobType::Service | JobType::System));
        let progress = input.deployment.and_then(|deployment| deployment.task_groups.get(&group.name));
        Rollout {
            state: input.state,
            deployment: input.deployment.filter(|own| progress.is_some() || !own.rollout_id.is_nil()),
            progress,
            max_parallel: update.map(|update| usize::try_from(update.max_parallel).unwrap_or(usize::MAX)),
            proven: input.rolled_out,
            canarying: progress.is_some_and(GroupDeployment::awaits_promotion),
            unproven: 0,
            held: job.holds(group),
            troubled: false,
        }
    }

    pub(crate) fn is_paced(&self) -> bool {
        self.max_parallel.is_some()
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.deployment.is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
    }

    /// True if the deployment is paused, waits for its turn or has failed.
    pub(crate) fn deployment_stands(&self) -> bool {
        self.deployment.is_some_and(|deployment| !deployment.status.advances())
    }

    /// True if the new version may start nothing.
    pub(crate) fn is_halted(&self) -> bool {
        self.held || self.deployment_stands()
    }

    /// True if the new version may take the place of an older one. Otherwise like replaces like.
    pub(crate) fn advances(&self) -> bool {
        !self.is_halted() && !self.canarying
    }

    /// True if the deployment has placed the allocation, or has updated it in place.
    pub(crate) fn owns(&self, alloc: &Allocation) -> bool {
        self.deployment.is_some_and(|deployment| deployment.id == alloc.deployment_id)
    }

    /// Counts a place that has no healthy allocation of the new version. `last` is its newest allocation.
    pub(crate) fn note_unproven(&mut self, last: Option<&Allocation>) {
        if injected_faults::is_active(Bug::CrashFreesItsPlace) && last.is_some_and(Allocation::terminal) {
            return;
        }
        self.unproven += 1;
        self.troubled = self.troubled || last.is_some_and(|last| self.follows_a_crash(last));
    }

    /// How many allocations of older versions may be replaced now.
    pub(crate) fn room(&self) -> usize {
        match self.max_parallel {
            _ if self.is_halted() => 0,
            None => usize::MAX,
            Some(_) if self.troubled => 0,
            Some(max_parallel) => max_parallel.saturating_sub(self.unproven),
        }
    }

    /// True if the allocation or a predecessor in this deployment went wrong, and none has been healthy since.
    fn follows_a_crash(&self, last: &Allocation) -> bool {
        let line = std::iter::successors(Some(last), |alloc| {
            self.state.alloc(alloc.previous_allocation).map(|own| &**own)
        });
        for alloc in line.take_while(|alloc| self.owns(alloc)) {
            let restarted = alloc.task_states.values().any(|task| task.restarts > 0);
            match alloc.verdict() {
                _ if alloc.client_status == ClientStatus::Failed => return true,
                Some(healthy) => {
                    return !healthy || !alloc.terminal() && alloc.client_status == ClientStatus::Pending;
                }
                None if restarted => return true,
                None => {}
            }
        }
        false
    }
}

/// Orders outdated allocations so that an update takes those first that the service relies on least.
pub(crate) fn reliance(alloc: &Allocation) -> u8 {
    match alloc.verdict() {
        _ if alloc.client_status != ClientStatus::Running => 0,
        Some(false) => 0,
        None => 1,
        Some(true) => 2,
    }
}

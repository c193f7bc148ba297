//! How far the update of one group may go in this evaluation, for services and system jobs alike.

use model::injected_faults::{self, Bug};
use model::{Allocation, ClientStatus, GroupDeployment, Job, JobType, TaskGroup};
use state::Gate;

use super::canaries::Stage;
use super::{GroupChanges, ReconcileInput};

pub(crate) struct Rollout<'a> {
    input: ReconcileInput<'a>,
    pub(crate) job: &'a Job,
    pub(crate) group: &'a TaskGroup,
    pub(crate) gate: Gate,
    pub(crate) stage: Stage,
    /// The group's part of this version's active or failed deployment.
    progress: Option<&'a GroupDeployment>,
    /// `None` if nothing paces the update.
    pub(crate) max_parallel: Option<usize>,
    /// The places that the deployment has taken and not yet made healthy.
    unproven: usize,
    /// In one of them an allocation has crashed or was found unhealthy.
    troubled: bool,
}

impl<'a> Rollout<'a> {
    pub(crate) fn new(input: &ReconcileInput<'a>, job: &'a Job, group: &'a TaskGroup) -> Self {
        let (input, deployment) = (*input, input.deployment);
        let update =
            group.rolling_update().filter(|_| matches!(job.kind, JobType::Service | JobType::System));
        let max_parallel = update.map(|update| usize::try_from(update.max_parallel).unwrap_or(usize::MAX));
        let progress = deployment.and_then(|deployment| deployment.task_groups.get(&group.name));
        let gate = input.state.gate(job, group, deployment);
        let stage = match () {
            () if deployment.is_some() || input.rolled_out => Stage::Begun,
            () if gate.is_halted() || job.takes_turns() => Stage::Waiting,
            () => Stage::Due,
        };
        Rollout { input, job, group, gate, stage, progress, max_parallel, unproven: 0, troubled: false }
    }

    /// Says whether the group needs a deployment. If it has none yet, that begins with these `canaries`. A group that
    /// waits begins none, but another group's takes its numbers.
    pub(crate) fn begin(&mut self, changes: &mut GroupChanges, has_work: bool, canaries: i64) {
        let has_work = has_work && self.max_parallel.is_some();
        changes.rolls_out = has_work && !self.gate.is_halted();
        changes.canaries =
            self.progress.map_or(if has_work { canaries } else { 0 }, |progress| progress.desired_canaries);
        if self.progress.is_none() && changes.canaries > 0 && self.gate == Gate::Open {
            self.gate = Gate::Canaries;
        }
    }

    pub(crate) fn awaits_promotion(&self) -> bool {
        self.progress.is_some_and(GroupDeployment::awaits_promotion)
    }

    /// True if the deployment has placed the allocation, or has updated it in place.
    pub(crate) fn owns(&self, alloc: &Allocation) -> bool {
        self.input.deployment.is_some_and(|deployment| deployment.id == alloc.deployment_id)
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
            _ if self.gate.is_halted() => 0,
            None => usize::MAX,
            Some(_) if self.troubled => 0,
            Some(max_parallel) => max_parallel.saturating_sub(self.unproven),
        }
    }

    /// True if the allocation or a predecessor in this deployment went wrong, and none has been healthy since.
    fn follows_a_crash(&self, last: &Allocation) -> bool {
        let line = std::iter::successors(Some(last), |alloc| {
            self.input.state.alloc(alloc.previous_allocation).map(|previous| &**previous)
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

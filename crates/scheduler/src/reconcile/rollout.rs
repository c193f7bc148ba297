//! How far the update of one group may go in this evaluation, for services and system jobs alike.

use std::sync::Arc;

use model::injected_faults::{self, Bug};
use model::{Allocation, ClientStatus, GroupDeployment, Job, JobType, TaskGroup};
use state::Gate;

use super::canaries::Stage;
use super::place::{Course, Place, Role};
use super::{GroupChanges, ReconcileInput};
use crate::stops::{Budget, Candidate, Choice, Mover, Reliance, Roll};

/// What is known of a group before a look at its allocations.
#[derive(Clone, Copy)]
pub(crate) struct Outset<'a> {
    pub(crate) input: ReconcileInput<'a>,
    pub(crate) job: &'a Job,
    pub(crate) group: &'a TaskGroup,
    /// The gate by the deployment that exists. One that begins now may have canaries; see [`Rollout::gate`].
    pub(crate) stored_gate: Gate,
    pub(crate) stage: Stage,
    /// The group's part of this version's active or failed deployment.
    progress: Option<&'a GroupDeployment>,
    /// `None` if nothing paces the update.
    pub(crate) max_parallel: Option<usize>,
}

impl<'a> Outset<'a> {
    pub(crate) fn new(input: &ReconcileInput<'a>, job: &'a Job, group: &'a TaskGroup) -> Self {
        let deployment = input.deployment;
        let update =
            group.rolling_update().filter(|_| matches!(job.kind, JobType::Service | JobType::System));
        let max_parallel = update.map(|update| usize::try_from(update.max_parallel).unwrap_or(usize::MAX));
        let progress = deployment.and_then(|deployment| deployment.task_groups.get(&group.name));
        let stored_gate = input.state.gate(job, group, deployment);
        let stage = match () {
            () if deployment.is_some() || input.rolled_out => Stage::Begun,
            () if input.state.revisions(job).is_automatic_revert() => Stage::Returning,
            () if stored_gate.is_halted() || job.takes_turns() => Stage::Waiting,
            () => Stage::Due,
        };
        Outset { input: *input, job, group, stored_gate, stage, progress, max_parallel }
    }

    pub(crate) fn awaits_promotion(&self) -> bool {
        self.progress.is_some_and(GroupDeployment::awaits_promotion)
    }

    /// True if the deployment has placed the allocation, or has updated it in place.
    pub(crate) fn owns(&self, alloc: &Allocation) -> bool {
        self.input.deployment.is_some_and(|deployment| deployment.id == alloc.deployment_id)
    }

    /// True if the allocation has followed one that its failed deployment never saw healthy. It belongs to no
    /// deployment, but the update is still the reason if its place does not serve.
    pub(crate) fn inherits_failure(&self, alloc: &Allocation) -> bool {
        let before =
            |own: &Allocation| self.input.state.alloc(own.previous_allocation).map(|before| &**before);
        self.stored_gate == Gate::Failed
            && std::iter::successors(Some(alloc), |own| before(own))
                .take_while(|own| own.is_of(self.job) && own.verdict() != Some(true))
                .any(|own| self.owns(own))
    }

    /// True if this evaluation has found no node for the place. A reader goes by the last evaluation.
    pub(crate) fn finds_no_room(&self, index: u64) -> bool {
        match self.input.eval {
            Some(_) => {
                self.input.without_room.get(&self.group.name).is_some_and(|indexes| indexes.contains(&index))
            }
            None => self.input.state.has_unplaced(self.job, &self.group.name),
        }
    }

    /// True if the allocation was found healthy, and still serves.
    pub(crate) fn is_proven(&self, alloc: &Allocation) -> bool {
        alloc.runs_healthy() && self.reliance(alloc).serves()
    }

    pub(crate) fn reliance(&self, alloc: &Allocation) -> Reliance {
        if injected_faults::is_active(Bug::UpdateTrustsOldVerdict) {
            return Reliance::given(alloc, alloc.runs_healthy());
        }
        Reliance::on(self.input.state, alloc)
    }

    /// The canaries of the group's deployment. If it has none yet, that begins with the `wanted` ones. A group that waits
    /// begins no deployment, but another group's takes its numbers.
    pub(crate) fn canaries(&self, wanted: i64) -> i64 {
        match self.progress {
            Some(progress) => progress.desired_canaries,
            None if self.max_parallel.is_some() => wanted,
            None => 0,
        }
    }

    /// Says in `changes` whether the group needs a deployment for the work that it has.
    pub(crate) fn note_work(&self, changes: &mut GroupChanges, has_work: bool) {
        changes.rolls_out = has_work && self.max_parallel.is_some() && !self.stored_gate.is_halted();
    }
}

pub(crate) struct Rollout<'a> {
    outset: Outset<'a>,
    /// The gate that holds in this evaluation.
    pub(crate) gate: Gate,
}

impl<'a> Rollout<'a> {
    /// `canaries` is the result of [`Outset::canaries`].
    pub(crate) fn new(outset: Outset<'a>, canaries: i64) -> Self {
        let begins_with_canaries = outset.progress.is_none() && canaries > 0;
        let gate = match outset.stored_gate {
            Gate::Open if begins_with_canaries => Gate::Canaries,
            stored => stored,
        };
        Rollout { outset, gate }
    }

    /// The candidates that the update takes now. `places` are those that have their course, and `waiting` the other
    /// allocations with their places' indexes. A crash in any unproven place holds up all.
    pub(crate) fn choose(
        &self,
        allocs: &[&'a Arc<Allocation>],
        places: &[Place],
        waiting: impl Iterator<Item = (u64, &'a Allocation)>,
        candidates: &[Candidate<'a>],
    ) -> Choice<'a> {
        let Outset { input, job, group, .. } = self.outset;
        if self.gate.is_halted() || candidates.is_empty() {
            return Choice::default();
        }
        if self.outset.max_parallel.is_none() {
            return Choice {
                chosen: candidates.iter().map(|candidate| candidate.alloc).collect(),
                wait: None,
            };
        }
        let mut unproven = places
            .iter()
            .filter(|place| place.is_unproven)
            .filter_map(|place| input.state.alloc(place.alloc_id));
        let is_freed =
            |last: &Allocation| last.terminal() && injected_faults::is_active(Bug::CrashFreesItsPlace);
        if unproven.any(|last| !is_freed(last) && self.follows_a_crash(last)) {
            return Choice::default();
        }
        let waiting = Vec::from_iter(
            waiting.map(|(index, alloc)| Place::new(index, Role::Counted, Some(alloc), Course::Serves)),
        );
        let places = places.iter().filter(|place| {
            !injected_faults::is_active(Bug::CrashFreesItsPlace)
                || !input.state.alloc(place.alloc_id).is_some_and(|last| is_freed(last))
        });
        let roll = Roll {
            state: input.state,
            job,
            group,
            allocs,
            now_ns: input.now_ns,
            is_evaluated: input.eval.is_some(),
        };
        Budget::new(roll, places.chain(&waiting), true).choose(Mover::Update, candidates)
    }

    /// True if the allocation or a predecessor in this deployment went wrong, and none has been healthy since.
    pub(crate) fn follows_a_crash(&self, last: &Allocation) -> bool {
        let line = std::iter::successors(Some(last), |alloc| {
            self.outset.input.state.alloc(alloc.previous_allocation).map(|previous| &**previous)
        });
        for alloc in line.take_while(|alloc| self.outset.owns(alloc)) {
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

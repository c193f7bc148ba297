//! SurgeKeepsServing and RebalanceSettles: nothing moves unasked, too fast, or before its replacement is healthy.

use std::collections::BTreeSet;

use model::{AllocId, Allocation, ClientStatus, DeploymentStatus, TaskGroup};
use state::{MoveSteps, State};

use super::hangs::Facts;
use super::{Checker, Excuse, allocs_of, describe, is_canary, is_healthy, is_wanted, runs, verdict};
use crate::job::has_exclusive_volume;
use crate::machine::Machine;

#[derive(Default)]
pub(super) struct Ledger {
    asked: BTreeSet<AllocId>,
    /// These may run beside their replacements.
    pub(super) surged: BTreeSet<AllocId>,
}

impl Checker {
    pub(crate) fn asked_to_move(&mut self, allocs: impl Iterator<Item = AllocId>) {
        self.moves.asked.extend(allocs);
    }

    /// True if a rebalancing of this story has found something to move.
    pub(crate) fn has_moved(&self) -> bool {
        !self.moves.asked.is_empty()
    }

    pub(super) fn move_was_asked(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
        now_ns: i64,
    ) {
        self.moves.surged.extend(alloc.surges().then_some(alloc.id));
        let Some(before) = before.filter(|before| !before.is_moving() && alloc.is_moving()) else { return };
        let Some(node) = state.node(alloc.node_id).filter(|_| !self.given_up.contains_key(&alloc.id)) else {
            return;
        };
        let is_forced = node
            .drain
            .as_ref()
            .map_or(!self.moves.asked.contains(&alloc.id), |drain| super::is_forced(drain, now_ns));
        // A forced drain ends in the command that marks its allocations.
        let is_forced = is_forced || node.drain.is_none() && node.modify_index == alloc.modify_index;
        let group = state.job(&alloc.job_key()).and_then(|job| job.group(&alloc.task_group));
        if node.last_drain.is_none() && !self.moves.asked.contains(&alloc.id) {
            self.broken("RebalanceSettles", "an allocation moves unasked", describe(alloc));
        } else if group.is_some_and(can_surge)
            && !(alloc.surges() || is_canary(before) || before.asked_move().is_none() && node.drain.is_none())
            && is_healthy(state, before)
            && !Excuse::ForcedDrain.covers(is_forced)
        {
            self.broken("SurgeKeepsServing", "a healthy allocation moves without a surge", describe(alloc));
        }
    }

    /// Judges the drainer's steps by the state that they were made from.
    pub(crate) fn before_moves(&mut self, state: &State, steps: &MoveSteps, machines: &[Machine]) {
        for old in steps.finish.iter().filter_map(|id| state.alloc(*id)) {
            let takes_over = |new: &Allocation| {
                let is_old_agent =
                    machines.iter().any(|machine| machine.id == new.node_id && machine.old_agent);
                let was_judged = verdict(new).unwrap_or(is_old_agent);
                is_wanted(new) && runs(state, new) && was_judged
            };
            if !namesakes(state, old).any(takes_over) {
                self.broken(
                    "SurgeKeepsServing",
                    "a surge ends before its replacement is healthy",
                    describe(old),
                );
            }
        }
        for alloc in
            steps.begin.iter().filter_map(|id| state.alloc(*id)).filter(|alloc| is_healthy(state, alloc))
        {
            let Some(job) = state.job(&alloc.job_key()) else { continue };
            let Some(group) = job.group(&alloc.task_group) else { continue };
            let allocs = allocs_of(state, job.key()).filter(|other| other.task_group == group.name);
            let staying = allocs.filter(|other| {
                let goes = other.is_moving() || steps.begin.contains(&other.id) && is_healthy(state, other);
                is_wanted(other) && other.client_status == ClientStatus::Running && !goes
            });
            let names: BTreeSet<_> = staying.map(|other| &other.name).collect();
            let most = group.migrate.as_ref().map_or(1, |migrate| migrate.max_parallel);
            let is_deployed =
                self.deployments_of(job).all(|deployment| deployment.status == DeploymentStatus::Successful);
            if group.count - names.len() as i64 > most && !Excuse::TwoLimits.covers(!is_deployed) {
                self.broken("Availability", "a rebalancing moves more than max_parallel", describe(alloc));
            }
        }
    }
}

pub(super) fn needless_waits(state: &State, facts: &mut Facts) {
    for old in state.allocs().filter(|alloc| alloc.surges() && runs(state, alloc)) {
        let newest = namesakes(state, old).filter(|other| other.desired_status == old.desired_status);
        if newest
            .max_by_key(|other| other.create_index)
            .is_some_and(|new| is_healthy(state, new) && !is_canary(new))
        {
            facts.push(("a surge goes on although its replacement is healthy", describe(old)));
        }
    }
}

/// A registration warns that `surge` has no effect on a group whose volume cannot be on two nodes at once.
fn can_surge(group: &TaskGroup) -> bool {
    group.migrate.as_ref().is_some_and(|migrate| migrate.surge)
        && !has_exclusive_volume(group)
        && group.volumes.values().all(|volume| !volume.sticky && !volume.create)
}

/// The later allocations of the same name.
fn namesakes<'a>(state: &'a State, old: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    state
        .allocs()
        .map(|alloc| &**alloc)
        .filter(|alloc| alloc.name == old.name && alloc.create_index > old.create_index)
}

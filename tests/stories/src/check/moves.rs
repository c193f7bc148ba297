//! SurgeKeepsServing and RebalanceSettles: nothing moves unasked, too fast, or before its replacement is healthy.

use std::collections::BTreeSet;

use model::{AllocId, Allocation, TaskGroup};
use state::{MoveSteps, State};

use super::hangs::Facts;
use super::{Checker, Excuse, Mover, describe, is_canary, is_healthy, is_wanted, runs, verdict};
use crate::job::has_exclusive_volume;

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
        let Some(node) =
            state.node(alloc.node_id).filter(|_| !self.given_up.contains_key(&alloc.id) && !alloc.is_held())
        else {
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
    pub(crate) fn before_moves(&mut self, state: &State, steps: &MoveSteps, now_ns: i64) {
        for old in steps.finish.iter().filter_map(|id| state.alloc(*id)) {
            let takes_over = |new: &Allocation| super::serves(state, new) && verdict(new) == Some(true);
            if !namesakes(state, old).any(takes_over)
                && !Excuse::SurgeWithoutQuota.covers(lacks_quota(state, old))
            {
                self.broken(
                    "SurgeKeepsServing",
                    "a surge ends before its replacement is healthy",
                    describe(old),
                );
            }
        }
        let without_surge =
            steps.finish.iter().filter(|id| state.alloc(**id).is_some_and(|old| lacks_quota(state, old)));
        self.moves_keep_the_budget(
            state,
            &Vec::from_iter(steps.begin.iter().chain(without_surge).copied()),
            now_ns,
        );
        self.judge_stops(state, Mover::Restart, &steps.restart, &[]);
    }
}

/// True for a surge without a replacement, whose namespace has a quota.
fn lacks_quota(state: &State, old: &Allocation) -> bool {
    state.quota_of(&old.namespace).is_some()
        && !namesakes(state, old).any(|new| is_wanted(new) && !is_canary(new))
}

pub(super) fn needless_waits(state: &State, facts: &mut Facts) {
    for old in state.allocs().filter(|alloc| alloc.surges() && runs(state, alloc)) {
        let newest = namesakes(state, old).filter(|other| other.desired_status == old.desired_status);
        if newest
            .max_by_key(|other| other.create_index)
            .is_some_and(|new| is_healthy(state, new) && super::serves(state, new) && !is_canary(new))
        {
            facts.push(("a surge goes on although its replacement is healthy", describe(old)));
        }
    }
}

/// A registration warns that `surge` has no effect on a group whose volume cannot be on two nodes at once.
pub(super) fn can_surge(group: &TaskGroup) -> bool {
    group.migrate.as_ref().is_some_and(|migrate| migrate.surge)
        && !has_exclusive_volume(group)
        && !group.ephemeral_disk.migrate
        && group.volumes.values().all(|volume| !volume.sticky && !volume.create)
}

/// The later allocations of the same name.
fn namesakes<'a>(state: &'a State, old: &'a Allocation) -> impl Iterator<Item = &'a Allocation> {
    state
        .allocs()
        .map(|alloc| &**alloc)
        .filter(|alloc| alloc.name == old.name && alloc.create_index > old.create_index)
}

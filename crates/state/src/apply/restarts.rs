//! Keeps the rounds in which allocations restart for a changed template, and records their turns.

use std::collections::BTreeSet;

use model::alloc::{Restart, RestartReport};
use model::id::{AllocId, JobKey};
use model::{Allocation, TaskGroup};

use super::Tx;
use crate::{Round, Rule};

impl Tx<'_> {
    /// Gives these allocations their turns, unless their rounds have stopped since the leader has decided.
    pub(super) fn grant_turns(&mut self, key: &JobKey, ids: &BTreeSet<AllocId>) {
        let Some(job) = self.state.job(key).filter(|job| !job.stop).cloned() else { return };
        let rounds = self.state.rounds(&job);
        let due = rounds.values().flat_map(Round::due).filter(|alloc| ids.contains(&alloc.id));
        let granted: Vec<_> = due.map(|alloc| Allocation::clone(alloc)).collect();
        for mut alloc in granted {
            alloc.change_pacing(|pacing| pacing.restart.granted = pacing.restart.wanted);
            self.put_alloc(Allocation { modify_time_ns: self.now_ns, ..alloc }, true);
        }
    }

    pub(super) fn settle_rounds(&mut self, key: &JobKey) {
        if !self.state.allocs.has_open_round(key) {
            return;
        }
        let Some(job) = self.state.job(key).filter(|job| !job.stop).cloned() else { return };
        let rounds = self.state.rounds(&job);
        let grants = !self.has_rule(Rule::StopsShareOneBudget);
        let steps = job
            .task_groups
            .iter()
            .filter_map(|group| Some(next_steps(rounds.get(group.name.as_str())?, group, grants)));
        let changes: Vec<_> = steps.flatten().collect();
        drop(rounds);
        for (mut alloc, restart) in changes {
            let is_granted = restart.granted != alloc.restart().granted;
            alloc.change_pacing(|pacing| pacing.restart = restart);
            if is_granted {
                alloc.modify_time_ns = self.now_ns;
            }
            self.put_alloc(alloc, is_granted);
        }
    }
}

/// The allocations whose part in the round changes now, each with its new part. Unless it `grants`, turns are the leader's.
fn next_steps(round: &Round<'_>, group: &TaskGroup, grants: bool) -> Vec<(Allocation, Restart)> {
    let step = |alloc: &Allocation, change: fn(Restart) -> Restart| (alloc.clone(), change(alloc.restart()));
    let closed =
        |restart: Restart| Restart { judged: restart.judged.max(restart.granted), suspect: false, ..restart };
    let mut steps: Vec<_> = round.removed.iter().map(|alloc| step(alloc, closed)).collect();
    // No allocation is left that could show the change to be good, so it must not reach the healthy ones.
    if !round.removed.is_empty() && round.stopped_by.is_empty() {
        let given_up = |restart: Restart| Restart { given_up: restart.wanted, ..restart };
        steps.extend(round.waiting.iter().map(|alloc| step(alloc, given_up)));
        return steps;
    }
    let room = if grants { group.restarts_at_once().saturating_sub(round.in_turn.len()) } else { 0 };
    let next = round.due().take(room);
    steps.extend(next.map(|alloc| step(alloc, |restart| Restart { granted: restart.wanted, ..restart })));
    steps
}

/// Applies what an agent says about restarts. `alloc` already has the rest of the report.
pub(super) fn take_report(old: &Allocation, report: Option<RestartReport>, alloc: &mut Allocation) {
    // Only a deployment judges as strictly as a turn does.
    let is_cleared =
        !alloc.deployment_id.is_nil() && alloc.verdict() == Some(true) && old.verdict().is_none();
    alloc.change_pacing(|pacing| {
        let restart = &mut pacing.restart;
        restart.suspect &= !is_cleared;
        let Some(report) = report else { return };
        restart.wanted = restart.wanted.max(report.wanted);
        if report.judged > restart.judged {
            (restart.judged, restart.suspect) = (report.judged, !report.healthy);
        }
    });
}

/// A replacement renders the same data as its predecessor. It begins with a turn, so that its agent judges it as it
/// judged that one, and a stopped round goes on only after a good verdict.
pub(super) fn inherit(previous: &Allocation, alloc: &mut Allocation) {
    let before = previous.restart();
    if (before.suspect || before.has_turn()) && alloc.group().is_some_and(TaskGroup::has_rolling_templates) {
        let change = before.wanted.max(before.granted);
        alloc.change_pacing(|pacing| {
            pacing.restart = Restart { wanted: change, granted: change, suspect: true, ..Restart::default() }
        });
    }
}

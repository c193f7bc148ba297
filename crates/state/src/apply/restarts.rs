//! Gives allocations their turns to restart for a changed template.

use model::alloc::{Restart, RestartReport};
use model::id::JobKey;
use model::{Allocation, ClientStatus, TaskGroup};

use super::Tx;

impl Tx<'_> {
    pub(super) fn grant_restarts(&mut self, key: &JobKey) {
        if !self.state.allocs.is_owed_restarts(key) {
            return;
        }
        let Some(job) = self.state.job(key).filter(|job| !job.stop).cloned() else { return };
        let mut granted: Vec<Allocation> = Vec::new();
        for group in &job.task_groups {
            let round = self.state.round(&job, group);
            let room = group.restarts_at_once().saturating_sub(round.in_turn.len());
            let answers = |alloc: &Allocation| alloc.client_status != ClientStatus::Unknown;
            let may_go = |alloc: &Allocation| round.stopped_by.is_empty() || alloc.restart().suspect;
            let next = round.waiting.iter().filter(|alloc| answers(alloc) && may_go(alloc));
            granted.extend(next.take(room).map(|alloc| Allocation::clone(alloc)));
        }
        for mut alloc in granted {
            alloc.change_pacing(|pacing| pacing.restart.granted = pacing.restart.wanted);
            alloc.modify_time_ns = self.now_ns;
            self.put_alloc(alloc, true);
        }
    }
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
            pacing.restart = Restart { wanted: change, granted: change, judged: 0, suspect: true }
        });
    }
}

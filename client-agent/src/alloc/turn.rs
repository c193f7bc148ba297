//! The rules of a rolling restart on the node: when an allocation wants a turn, and when its turn is over. Pure.

use std::collections::BTreeMap;

use model::alloc::RestartReport;
use sorting::Inserted;

use crate::node::store::rows::{RollingRow, Turn};
use crate::task::lifecycle::Rolling;

type Tasks = BTreeMap<String, Rolling>;

fn sum(tasks: &Tasks, count: impl Fn(&Rolling) -> u64) -> u64 {
    tasks.values().map(count).fold(0, u64::saturating_add)
}

impl RollingRow {
    /// What the servers are told; `None` until a rolling template has changed.
    pub(super) fn report(&self) -> Option<RestartReport> {
        let RollingRow { wanted, judged, healthy, .. } = *self;
        (wanted > 0).then_some(RestartReport { wanted, judged, healthy })
    }

    /// Asks for a turn if a template has changed under a running task.
    ///
    /// An unhealthy allocation also asks if a task has started with changed files. A task that keeps crashing seldom
    /// runs at the moment of the change that mends it, and the round would otherwise stay stopped.
    pub(super) fn notice(&mut self, tasks: &Tasks, now_ns: i64) {
        let changes = sum(tasks, |task| task.counts.changes);
        let changed_starts = sum(tasks, |task| task.counts.changed_starts);
        let holds_the_round = self.judged > 0 && !self.healthy && self.turn.is_none();
        if changes != self.changes || (holds_the_round && changed_starts != self.changed_starts) {
            self.wanted = self.wanted.saturating_add(1).max(now_ns.max(0).unsigned_abs());
        }
        (self.changes, self.changed_starts) = (changes, changed_starts);
    }

    /// Begins the turn that the servers have granted, unless it is under way or answered.
    pub(super) fn begin(&mut self, granted: u64, tasks: &Tasks) {
        if granted <= self.judged || self.turn.is_some() {
            return;
        }
        // An agent that has lost its state must still answer.
        self.wanted = self.wanted.max(granted);
        let owed = tasks.iter().filter(|(_, task)| task.counts.owed);
        self.turn = Some(Turn {
            wanted: self.wanted,
            restarts: owed.map(|(name, task)| (name.clone(), task.generation)).inserted(),
            crashes: sum(tasks, |task| task.counts.crashes),
        });
    }

    pub(super) fn end(&mut self, healthy: bool) {
        if let Some(turn) = self.turn.take() {
            (self.judged, self.healthy) = (turn.wanted, healthy);
        }
    }
}

impl Turn {
    /// The tasks whose process from before the turn still runs, each with its generation.
    pub(super) fn outstanding<'a>(&'a self, tasks: &'a Tasks) -> impl Iterator<Item = (&'a str, u64)> {
        let runs = |name, generation| {
            tasks.get(name).is_some_and(|task: &Rolling| task.runs && task.generation == generation)
        };
        let left = self.restarts.iter().filter(move |(name, generation)| runs(*name, **generation));
        left.map(|(name, generation)| (name.as_str(), *generation))
    }

    pub(super) fn saw_a_crash(&self, tasks: &Tasks) -> bool {
        sum(tasks, |task| task.counts.crashes) > self.crashes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::store::task_row::RollingCounts;

    fn task(generation: u64, counts: RollingCounts) -> Tasks {
        BTreeMap::from([("t".to_owned(), Rolling { generation, runs: true, counts })])
    }

    fn owed(changes: u64) -> RollingCounts {
        RollingCounts { changes, owed: true, ..RollingCounts::default() }
    }

    #[test]
    fn a_change_during_a_turn_waits_for_the_next_one() {
        let mut row = RollingRow::default();
        row.notice(&task(1, RollingCounts::default()), 50);
        assert_eq!(row.report(), None);
        row.notice(&task(1, owed(1)), 100);
        row.begin(100, &task(1, owed(1)));
        let turn = row.turn.clone().unwrap();
        assert_eq!(turn.outstanding(&task(1, owed(1))).collect::<Vec<_>>(), [("t", 1)]);
        // The clock has been set back.
        row.notice(&task(2, owed(2)), 7);
        assert_eq!(turn.outstanding(&task(2, owed(2))).count(), 0);
        row.end(true);
        row.begin(100, &task(2, owed(2)));
        assert_eq!(row.report(), Some(RestartReport { wanted: 101, judged: 100, healthy: true }));
        assert_eq!(row.turn, None);
    }

    #[test]
    fn a_turn_is_answered_also_if_nothing_is_owed_or_remembered() {
        let mut row = RollingRow::default();
        row.begin(100, &task(2, RollingCounts::default()));
        assert!(row.turn.as_ref().unwrap().restarts.is_empty());
        row.end(true);
        assert_eq!(row.report(), Some(RestartReport { wanted: 100, judged: 100, healthy: true }));
    }

    #[test]
    fn a_start_with_changed_files_asks_for_a_turn_only_after_a_bad_one() {
        let started = task(3, RollingCounts { changed_starts: 1, ..RollingCounts::default() });
        for (healthy, wanted) in [(true, 100), (false, 200)] {
            let mut row = RollingRow { wanted: 100, judged: 100, healthy, ..RollingRow::default() };
            row.notice(&started, 200);
            assert_eq!(row.wanted, wanted);
        }
    }
}

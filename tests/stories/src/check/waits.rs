//! NothingHangs for the scheduler's own account: a place that waits until a time has stopped waiting for that soon after.

use std::collections::BTreeSet;

use model::AllocId;
use scheduler::places::{Course, Places};
use state::State;

use super::{Checker, PATIENCE_NS, describe};

/// The allocations whose place has been seen to wait, each with the time that was announced.
pub(super) type Ledger = BTreeSet<(AllocId, i64)>;

impl Checker {
    /// The table is what is tested here, so it excuses nothing. It is read as `job explain` reads it, without a clock.
    pub(super) fn waits_end_in_time(&mut self, state: &State, now_ns: i64) {
        let mut waits = Ledger::new();
        let has_trouble = |job: &model::Job| {
            state
                .allocs_of_job(&job.key())
                .any(|alloc| alloc.next_allocation.is_nil() && !super::runs(state, alloc))
        };
        for (_, job, _) in state.jobs().filter(|(_, job, _)| has_trouble(job)) {
            for place in Places::of(state, job).groups().flat_map(|(_, places)| places) {
                if let Course::Waits { until_ns: Some(until_ns), .. } = place.course {
                    waits.insert((place.alloc_id, until_ns));
                }
            }
        }
        let overdue = waits.intersection(&self.waits).find(|(_, until_ns)| now_ns > until_ns + PATIENCE_NS);
        if let Some(alloc) = overdue.and_then(|(id, _)| state.alloc(*id)) {
            self.broken(
                "NothingHangs",
                "a place waits beyond the time that it has announced",
                describe(alloc),
            );
        }
        self.waits = waits;
    }
}

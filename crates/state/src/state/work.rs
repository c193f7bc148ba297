//! What has become of a batch job's work. `depends_on`, `job explain` and the commands that wait all read this.

use std::collections::BTreeMap;

use model::alloc::Leaving;
use model::{Allocation, Evaluation, Job, JobStatus, Trigger};

use super::State;
use crate::Rule;

/// The work of one [place](Allocation::place).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// It runs, or may get another attempt.
    Open,
    /// It has succeeded.
    Done,
    /// It has ended without success, and only an operator can have it done.
    Undone,
}

impl State {
    /// The work of each place that the job's present version has had an allocation for, with the allocation that shows
    /// it. Empty unless the job is a batch or sysbatch job.
    pub fn batch_work(&self, job: &Job) -> Vec<(&Allocation, Work)> {
        if !job.kind.runs_to_completion() {
            return Vec::new();
        }
        let rank = |alloc: &Allocation| (alloc.has_succeeded(), !alloc.terminal(), alloc.create_index);
        let mut places: BTreeMap<_, &Allocation> = BTreeMap::new();
        for alloc in self.allocs_of_job(&job.key()) {
            if alloc.is_of(job) && !alloc.leaving().is_some_and(Leaving::leaves_no_gap) {
                let shown = places.entry(alloc.place()).or_insert(alloc);
                if rank(alloc) > rank(shown) {
                    *shown = alloc;
                }
            }
        }
        let work = |alloc: &Allocation| match () {
            () if alloc.has_succeeded() => Work::Done,
            () if alloc.is_last_attempt() || job.status == JobStatus::Dead => Work::Undone,
            () => Work::Open,
        };
        places.into_values().map(|alloc| (alloc, work(alloc))).collect()
    }

    /// True for a batch job whose open evaluations are all timers that will find nothing to do: the silent node has
    /// reported, or the failed allocation was replaced earlier than planned.
    pub(crate) fn has_only_spent_timers(&self, job: &Job) -> bool {
        let key = job.key();
        let open = || self.evals_of_job(&key).filter(|eval| !eval.terminal());
        let is_for = |eval: &Evaluation, trigger| eval.wait_until_ns > 0 && eval.triggered_by == trigger;
        let is_spent = || {
            let reschedules = open().any(|eval| is_for(eval, Trigger::AllocFailure));
            let may_be_replaced = |alloc: &Allocation| {
                alloc.is_of(job) && alloc.next_allocation.is_nil() && !alloc.is_last_attempt()
            };
            let is_served_by = |alloc: &Allocation, timer: &Evaluation| match alloc.leaving() {
                Some(Leaving::Lost) => timer.wait_until_ns <= alloc.modify_time_ns,
                // A failure gets no timer of its own if that of an earlier silence comes in time.
                _ => alloc.awaits_rescheduling() && timer.id == alloc.follow_up_eval,
            };
            let awaits_timer = |alloc: &Allocation| {
                reschedules
                    || self.has_rule(Rule::LostWorkAwaitsItsTimer)
                        && open().any(|timer| is_served_by(alloc, timer))
            };
            !self
                .allocs_of_job(&key)
                .any(|alloc| alloc.occupies() || awaits_timer(alloc) && may_be_replaced(alloc))
        };
        job.kind.runs_to_completion()
            && self.has_rule(Rule::FinishedWorkAwaitsNoTimer)
            && open().all(|eval| {
                is_for(eval, Trigger::AllocFailure) || is_for(eval, Trigger::MaxDisconnectTimeout)
            })
            && is_spent()
    }
}

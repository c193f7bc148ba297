//! Delayed evaluations. An allocation that waits for a time names the one evaluation that is due first for it, and
//! that evaluation makes the next.

use std::collections::{BTreeMap, BTreeSet};

use model::plan::Mark;
use model::{Allocation, EvalStatus, Trigger};
use sorting::Inserted;

use super::{FollowUp, GroupChanges, ReconcileInput};

/// Reschedules that are due within this window share one evaluation.
pub(super) const BATCH_NS: i64 = 5_000_000_000;

impl GroupChanges {
    /// Asks for an evaluation at this time, ns since 1970. Of an allocation's times only the earliest counts.
    pub(super) fn look_again(&mut self, alloc: &Allocation, at_ns: i64, trigger: Trigger) {
        let timer = self.timers.entry(alloc.id).or_insert((at_ns, trigger));
        *timer = (at_ns, trigger).min(*timer);
    }

    /// The evaluations for the allocations that have none yet that comes in time.
    pub(crate) fn follow_ups(&self, input: &ReconcileInput<'_>) -> Vec<FollowUp> {
        let mut due: BTreeMap<(Trigger, i64), Vec<Mark>> = BTreeMap::new();
        let marked: BTreeSet<_> = self.marks.iter().map(|mark| mark.alloc_id).inserted();
        for (&alloc_id, &(at_ns, trigger)) in &self.timers {
            let linked = input.state.alloc(alloc_id).and_then(|alloc| input.state.eval(alloc.follow_up_eval));
            // A newer evaluation may be about to supersede one that is due.
            let comes = linked.is_some_and(|eval| {
                let ahead = (input.now_ns.saturating_add(1)..=at_ns).contains(&eval.wait_until_ns);
                eval.id != input.eval.id && eval.status == EvalStatus::Pending && ahead
            });
            // A change of the status unlinks the evaluation.
            if !comes || marked.contains(&alloc_id) {
                due.entry((trigger, at_ns)).or_default().push(Mark { alloc_id, ..Mark::default() });
            }
        }
        let mut batches: Vec<FollowUp> = Vec::new();
        for ((trigger, at_ns), marks) in due {
            let shared = |batch: &&mut FollowUp| {
                (batch.trigger, trigger) == (Trigger::AllocFailure, Trigger::AllocFailure)
                    && at_ns < batch.at_ns.saturating_add(BATCH_NS)
            };
            match batches.last_mut().filter(shared) {
                Some(batch) => batch.marks.extend(marks),
                None => batches.push(FollowUp { at_ns, trigger, marks }),
            }
        }
        batches
    }
}

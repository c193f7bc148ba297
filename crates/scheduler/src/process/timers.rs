//! Delayed evaluations. An allocation that waits for a time names the one evaluation that is due first for it, and
//! that evaluation makes the next.

use std::collections::{BTreeMap, BTreeSet};

use model::plan::Mark;
use model::{EvalStatus, Trigger};
use sorting::Inserted;

use crate::reconcile::reschedule::BATCH_NS;
use crate::reconcile::{GroupChanges, ReconcileInput};

/// A request for a delayed evaluation.
pub(super) struct FollowUp {
    /// Due time, ns since 1970.
    pub(super) at_ns: i64,
    /// Why the evaluation is made.
    pub(super) trigger: Trigger,
    /// Updates to the allocations that wait for the evaluation.
    pub(super) marks: Vec<Mark>,
}

impl GroupChanges {
    /// The evaluations for the allocations that have none yet that comes in time.
    pub(super) fn follow_ups(&self, input: &ReconcileInput<'_>) -> Vec<FollowUp> {
        let mut due: BTreeMap<(Trigger, i64), Vec<Mark>> = BTreeMap::new();
        let marked: BTreeSet<_> = self.marks.iter().map(|mark| mark.alloc_id).inserted();
        for (&alloc_id, &(at_ns, trigger)) in &self.timers {
            let linked = input.state.alloc(alloc_id).and_then(|alloc| input.state.eval(alloc.follow_up_eval));
            // A newer evaluation may be about to supersede one that is due.
            let comes = linked.is_some_and(|eval| {
                let ahead = (input.now_ns.saturating_add(1)..=at_ns).contains(&eval.wait_until_ns);
                input.eval.is_none_or(|own| own.id != eval.id) && eval.status == EvalStatus::Pending && ahead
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

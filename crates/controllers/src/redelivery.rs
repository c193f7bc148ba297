//! A queue of evaluation updates that are delivered repeatedly until the state confirms them.
//!
//! The command that writes an update can be lost, and no later event would trigger it again.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::Evaluation;
use model::id::EvalId;

pub const REDELIVER_AFTER_MS: u64 = 30_000;

#[derive(Debug, Default)]
pub(crate) struct RedeliveryQueue {
    /// Each evaluation with its redelivery time in ms, if it has been delivered.
    evals: BTreeMap<EvalId, (Option<u64>, Arc<Evaluation>)>,
    waiting: BTreeSet<QueueKey>,
    out: BTreeSet<(u64, EvalId)>,
}

/// Orders by last modification, then by creation.
pub(crate) type Age = (u64, u64, EvalId);
/// Highest priority first, then by age.
pub(crate) type QueueKey = (Reverse<i64>, Age);

pub(crate) fn age(eval: &Evaluation) -> Age {
    (eval.modify_index, eval.create_index, eval.id)
}

/// Uses the modify index, so that an evaluation that blocks repeatedly moves behind newer ones.
pub(crate) fn queue_key(eval: &Evaluation) -> QueueKey {
    (Reverse(eval.priority), age(eval))
}

impl RedeliveryQueue {
    /// Queues an evaluation for immediate delivery.
    pub(crate) fn add(&mut self, eval: Arc<Evaluation>) {
        self.remove(eval.id);
        self.waiting.insert(queue_key(&eval));
        self.evals.insert(eval.id, (None, eval));
    }

    /// Removes a confirmed or obsolete update. Returns whether it was queued.
    pub(crate) fn remove(&mut self, id: EvalId) -> bool {
        match self.evals.remove(&id) {
            Some((None, eval)) => self.waiting.remove(&queue_key(&eval)),
            Some((Some(again), _)) => self.out.remove(&(again, id)),
            None => false,
        }
    }

    /// Delivers at most `max` evaluations, overdue ones first. Each repeats after [`REDELIVER_AFTER_MS`].
    pub(crate) fn take(&mut self, now_ms: u64, max: usize) -> Vec<Arc<Evaluation>> {
        let mut taken = Vec::new();
        while taken.len() < max {
            let lost = self.out.first().copied().filter(|(again, _)| *again <= now_ms);
            let id = if let Some(lost) = lost {
                self.out.remove(&lost);
                lost.1
            } else if let Some((_, (.., id))) = self.waiting.pop_first() {
                id
            } else {
                break;
            };
            if let Some((again, eval)) = self.evals.get_mut(&id) {
                let at = now_ms + REDELIVER_AFTER_MS;
                *again = Some(at);
                self.out.insert((at, id));
                taken.push(eval.clone());
            }
        }
        taken
    }

    /// Number of deliveries that are not yet overdue.
    pub(crate) fn out(&self, now_ms: u64) -> usize {
        self.out.iter().rev().take_while(|(again, _)| *again > now_ms).count()
    }

    /// Number of evaluations, delivered or not.
    pub(crate) fn len(&self) -> usize {
        self.evals.len()
    }
}

//! Evaluations that somebody has to write down anew, offered until the state says that it happened.
//!
//! A command may be lost on its way; nobody would name its evaluation a second time. So what is handed out comes back
//! after a while, unless it was taken off meanwhile.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::Evaluation;
use model::id::EvalId;

/// How long a command may take before its evaluations are handed out again, ms.
pub(crate) const OFFER_AGAIN_MS: u64 = 30_000;

/// What is offered, in turn.
#[derive(Debug, Default)]
pub(crate) struct Offers {
    /// With the time at which it is handed out again, if it was, ms.
    evals: BTreeMap<EvalId, (Option<u64>, Arc<Evaluation>)>,
    waiting: BTreeSet<Turn>,
    out: BTreeSet<(u64, EvalId)>,
}

/// Who was looked at the longest time ago comes first, then the oldest.
pub(crate) type Age = (u64, u64, EvalId);
/// Highest priority first, then by age.
pub(crate) type Turn = (Reverse<i64>, Age);

pub(crate) fn age(eval: &Evaluation) -> Age {
    (eval.modify_index, eval.create_index, eval.id)
}

/// When it is an evaluation's turn. Whoever is looked at again and again in vain holds up nobody.
pub(crate) fn turn(eval: &Evaluation) -> Turn {
    (Reverse(eval.priority), age(eval))
}

impl Offers {
    /// Offers an evaluation at once.
    pub(crate) fn add(&mut self, eval: Arc<Evaluation>) {
        self.remove(eval.id);
        self.waiting.insert(turn(&eval));
        self.evals.insert(eval.id, (None, eval));
    }

    /// The state says that it happened, or that it need not. Whether it was offered.
    pub(crate) fn remove(&mut self, id: EvalId) -> bool {
        match self.evals.remove(&id) {
            Some((None, eval)) => self.waiting.remove(&turn(&eval)),
            Some((Some(again), _)) => self.out.remove(&(again, id)),
            None => false,
        }
    }

    /// At most `max` evaluations, those that were lost before the others; they come again after [`OFFER_AGAIN_MS`].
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
                let at = now_ms + OFFER_AGAIN_MS;
                *again = Some(at);
                self.out.insert((at, id));
                taken.push(eval.clone());
            }
        }
        taken
    }

    /// How many are handed out and not given up.
    pub(crate) fn out(&self, now_ms: u64) -> usize {
        self.out.iter().rev().take_while(|(again, _)| *again > now_ms).count()
    }

    /// How many are offered, handed out or not.
    pub(crate) fn len(&self) -> usize {
        self.evals.len()
    }
}

//! Hands evaluations to workers, and decides what their verdicts mean.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use model::id::EvalId;
use model::injected_faults::{self, Bug};
use model::{EvalStatus, Evaluation};
use state::State;

use super::{Assignment, Now, Verdict};
use crate::eval_broker::EvalBroker;

/// The most evaluations of a higher priority that a worker asks before it takes room.
const RIVALS_MAX: usize = 256;
/// How often in a row an evaluation leaves room to another. That one may have no worker that takes its kind.
const YIELDS_MAX: u32 = 20;

#[derive(Default)]
pub(super) struct Workers {
    tenure: u64,
    follow_up_ns: i64,
    pub(super) broker: EvalBroker,
    pub(super) busy: usize,
    /// Workers that plan on one snapshot choose the same nodes, and would do so again. So each loser plans alone.
    losers: VecDeque<Assignment>,
    loser_plans: bool,
    /// The evaluations that have not ended, by priority.
    open: BTreeSet<(Reverse<i64>, EvalId)>,
    yields: BTreeMap<EvalId, u32>,
}

impl Workers {
    pub(super) fn new(tenure: u64, follow_up_ns: i64) -> Workers {
        Workers { tenure, follow_up_ns, ..Workers::default() }
    }

    pub(super) fn note(&mut self, eval: &Arc<Evaluation>, now: Now) {
        self.broker.note(eval, now.wall_ns);
        let key = (Reverse(eval.priority), eval.id);
        if eval.terminal() {
            self.open.remove(&key);
        } else if eval.wait_until_ns == 0 {
            self.open.insert(key);
        }
        if eval.status != EvalStatus::Pending {
            self.yields.remove(&eval.id);
        }
    }

    pub(super) fn assign(
        &mut self,
        state: &State,
        take: impl Fn(&Evaluation) -> bool,
        now: Now,
    ) -> Option<Assignment> {
        let (delivery, conflicts) = if self.loser_plans || !self.losers.is_empty() {
            let loser = self.losers.pop_front_if(|_| self.busy == 0)?;
            (loser.delivery, loser.conflicts + 1)
        } else {
            (self.broker.deliver_if(now.ms(), take)?, 0)
        };
        (self.busy, self.loser_plans) = (self.busy + 1, conflicts > 0);
        let may_yield = self.yields.get(&delivery.eval.id).is_none_or(|times| *times < YIELDS_MAX)
            && !injected_faults::is_active(Bug::PriorityIgnored);
        let own = super::assignment::priority(state, &delivery.eval);
        let higher = self.open.iter().take_while(|(priority, _)| may_yield && priority.0 > own);
        let rivals = higher.take(RIVALS_MAX).map(|(_, id)| *id).collect();
        Some(Assignment { delivery, tenure: self.tenure, follow_up_ns: self.follow_up_ns, conflicts, rivals })
    }

    pub(super) fn on_verdict(&mut self, assignment: Assignment, verdict: Verdict, now: Now) {
        (self.busy, self.loser_plans) = (self.busy - 1, false);
        match verdict {
            Verdict::Done => self.broker.ack(&assignment.delivery),
            Verdict::Lost => self.broker.nack(&assignment.delivery, now.ms()),
            Verdict::Conflict if assignment.conflicts > 0 => self.losers.push_front(assignment),
            Verdict::Conflict => self.losers.push_back(assignment),
            Verdict::Yields => {
                *self.yields.entry(assignment.delivery.eval.id).or_default() += 1;
                self.broker.postpone(&assignment.delivery);
            }
        }
    }
}

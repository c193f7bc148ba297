//! Delivers evaluations to workers by priority, one per job at a time, each with a deadline.
//!
//! A worker always evaluates the job's latest state. Of the evaluations queued behind the current one, only the newest
//! is therefore processed; the others are cancelled.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::{EvalId, JobKey};
use model::injected_faults::{self, Bug};
use model::{EvalStatus, Evaluation};

use crate::redelivery::{Age, QueueKey, RedeliveryQueue, age, queue_key};

/// How long a worker may take before its evaluation is given to another, ms.
pub const DELIVERY_DEADLINE_MS: u64 = 60_000;
/// Deliveries before an evaluation is failed.
pub const DELIVERIES_MAX: u32 = 3;
/// Redelivery delay after a nack, multiplied by the number of deliveries.
pub const NACK_DELAY_MS: u64 = 1_000;
/// The status description of a superseded evaluation.
pub const OVERTAKEN: &str = "canceled after more recent eval was processed";

/// The queue of pending evaluations.
#[derive(Debug, Default)]
pub struct EvalBroker {
    /// All unfinished evaluations.
    known: BTreeMap<EvalId, Known>,
    ready: BTreeSet<QueueKey>,
    /// The one evaluation of each job that is ready, paused or delivered.
    first: BTreeMap<JobKey, EvalId>,
    /// Evaluations queued behind the first of their job.
    behind: BTreeMap<JobKey, BTreeSet<Age>>,
    /// Nacked evaluations with their redelivery time, ms.
    paused: BTreeSet<(u64, EvalId)>,
    /// Delivered, with the deadline, ms.
    out: BTreeSet<(u64, EvalId)>,
    /// Evaluations with a `WaitUntil` time, ns since 1970.
    later: BTreeSet<(i64, EvalId)>,
    /// Superseded evaluations to cancel.
    overtaken: RedeliveryQueue,
    deliveries: u64,
}

#[derive(Debug)]
struct Known {
    eval: Arc<Evaluation>,
    deliveries: u32,
    at: At,
}

/// The queue that holds an evaluation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum At {
    Later,
    Behind,
    Ready,
    Out { until_ms: u64, number: u64 },
    Paused { until_ms: u64 },
    Overtaken,
}

/// An evaluation for a worker.
#[derive(Debug, Clone)]
pub struct Delivery {
    pub eval: Arc<Evaluation>,
    /// The delivery limit is reached: fail the evaluation instead of processing it.
    pub exhausted: bool,
    /// Identifies this delivery, so that a late ack or nack of an earlier one is ignored.
    pub number: u64,
}

impl EvalBroker {
    /// Records an evaluation's current state. `now_ns` is wall-clock time.
    pub fn note(&mut self, eval: &Arc<Evaluation>, now_ns: i64) {
        match eval.status {
            EvalStatus::Pending if self.known.contains_key(&eval.id) => self.renew(eval),
            EvalStatus::Pending if eval.wait_until_ns > now_ns => {
                self.later.insert((eval.wait_until_ns, eval.id));
                self.know(eval, At::Later);
            }
            EvalStatus::Pending => {
                self.know(eval, At::Behind);
                self.queue(eval);
            }
            // Any other status means that the evaluation needs no worker.
            _ => self.forget(eval.id),
        }
    }

    /// Refreshes the stored copy, so that a cancellation writes current data. Workers read the state themselves.
    fn renew(&mut self, eval: &Arc<Evaluation>) {
        if let Some(known) = self.known.get_mut(&eval.id).filter(|known| known.at == At::Overtaken) {
            known.eval = eval.clone();
            self.overtaken.add(eval.clone());
        }
    }

    fn know(&mut self, eval: &Arc<Evaluation>, at: At) {
        self.known.insert(eval.id, Known { eval: eval.clone(), deliveries: 0, at });
    }

    /// Makes a known evaluation the first of its job, or puts it behind that.
    fn queue(&mut self, eval: &Evaluation) {
        match self.first.entry(eval.job_key()) {
            Entry::Occupied(first) => {
                self.behind.entry(first.key().clone()).or_default().insert(age(eval));
                self.put(eval.id, At::Behind);
            }
            Entry::Vacant(first) => {
                first.insert(eval.id);
                self.ready.insert(queue_key(eval));
                self.put(eval.id, At::Ready);
            }
        }
    }

    fn put(&mut self, id: EvalId, at: At) {
        if let Some(known) = self.known.get_mut(&id) {
            known.at = at;
        }
    }

    /// The next evaluation to process, if any.
    pub fn deliver(&mut self, now_ms: u64) -> Option<Delivery> {
        self.deliver_if(now_ms, |_| true)
    }

    /// Delivers the next evaluation that matches `wanted`. The others keep their position.
    pub fn deliver_if(&mut self, now_ms: u64, wanted: impl Fn(&Evaluation) -> bool) -> Option<Delivery> {
        let mut ready = self.ready.iter();
        let next = *ready.find(|(_, (.., id))| self.known.get(id).is_none_or(|known| wanted(&known.eval)))?;
        let (_, (.., id)) = self.ready.take(&next)?;
        let known = self.known.get_mut(&id)?;
        known.deliveries += 1;
        self.deliveries += 1;
        let until_ms = now_ms + DELIVERY_DEADLINE_MS;
        known.at = At::Out { until_ms, number: self.deliveries };
        self.out.insert((until_ms, id));
        let exhausted = known.deliveries > DELIVERIES_MAX;
        Some(Delivery { eval: known.eval.clone(), exhausted, number: self.deliveries })
    }

    /// Finishes a delivery, whatever its result.
    pub fn ack(&mut self, delivery: &Delivery) {
        if self.is_out(delivery).is_some() {
            self.forget(delivery.eval.id);
        }
    }

    /// A worker hands an evaluation back; it is delivered again after a pause.
    pub fn nack(&mut self, delivery: &Delivery, now_ms: u64) {
        let id = delivery.eval.id;
        let Some(until_ms) = self.is_out(delivery) else {
            return;
        };
        self.out.remove(&(until_ms, id));
        let deliveries = self.known.get(&id).map_or(1, |known| known.deliveries);
        let until_ms = now_ms + NACK_DELAY_MS * u64::from(deliveries);
        self.paused.insert((until_ms, id));
        self.put(id, At::Paused { until_ms });
    }

    /// Like [`EvalBroker::nack`], but it is delivered again after the next tick, and this delivery does not count.
    pub fn postpone(&mut self, delivery: &Delivery) {
        let id = delivery.eval.id;
        let Some((until_ms, known)) = self.is_out(delivery).zip(self.known.get_mut(&id)) else { return };
        (known.deliveries, known.at) = (known.deliveries - 1, At::Paused { until_ms: 0 });
        self.out.remove(&(until_ms, id));
        self.paused.insert((0, id));
    }

    /// The deadline of a delivery that is still outstanding.
    fn is_out(&self, delivery: &Delivery) -> Option<u64> {
        match self.known.get(&delivery.eval.id)?.at {
            At::Out { until_ms, number } if number == delivery.number => Some(until_ms),
            _ => None,
        }
    }

    /// Makes due evaluations ready and reclaims expired deliveries.
    pub fn tick(&mut self, now_ms: u64, now_ns: i64) {
        for waiting in [&mut self.out, &mut self.paused] {
            while let Some(&(at, id)) = waiting.first().filter(|(at, _)| *at <= now_ms) {
                waiting.remove(&(at, id));
                if let Some(known) = self.known.get_mut(&id)
                    && !injected_faults::is_active(Bug::EvaluationForgotten)
                {
                    known.at = At::Ready;
                    self.ready.insert(queue_key(&known.eval));
                }
            }
        }
        while let Some(&(at, id)) = self.later.first().filter(|(at, _)| *at <= now_ns) {
            self.later.remove(&(at, id));
            if let Some(eval) = self.known.get(&id).map(|known| known.eval.clone()) {
                self.queue(&eval);
            }
        }
    }

    /// Returns at most `max` evaluations to cancel as [`OVERTAKEN`], repeating them until the state confirms it.
    pub fn take_overtaken(&mut self, now_ms: u64, max: usize) -> Vec<Arc<Evaluation>> {
        self.overtaken.take(now_ms, max)
    }

    /// Evaluations ready for a worker.
    pub fn ready_count(&self) -> usize {
        self.ready.len()
    }

    /// Evaluations that wait behind another of their job.
    pub fn behind_count(&self) -> usize {
        self.behind.values().map(BTreeSet::len).sum()
    }

    /// Evaluations that wait for their time.
    pub fn later_count(&self) -> usize {
        self.later.len()
    }

    /// Evaluations to be cancelled.
    pub fn overtaken_count(&self) -> usize {
        self.overtaken.len()
    }

    /// Evaluations known and not done.
    pub fn known_count(&self) -> usize {
        self.known.len()
    }

    fn forget(&mut self, id: EvalId) {
        let Some(Known { eval, at, .. }) = self.known.remove(&id) else {
            return;
        };
        let key = eval.job_key();
        match at {
            At::Later => {
                self.later.remove(&(eval.wait_until_ns, id));
                return;
            }
            At::Overtaken => {
                self.overtaken.remove(id);
                return;
            }
            At::Behind => {
                if let Some(behind) = self.behind.get_mut(&key) {
                    behind.remove(&age(&eval));
                    if behind.is_empty() {
                        self.behind.remove(&key);
                    }
                }
                return;
            }
            At::Ready => self.ready.remove(&queue_key(&eval)),
            At::Out { until_ms, .. } => self.out.remove(&(until_ms, id)),
            At::Paused { until_ms } => self.paused.remove(&(until_ms, id)),
        };
        self.first.remove(&key);
        self.promote(&key);
    }

    /// Makes the job's newest queued evaluation its first, and marks the others as superseded.
    fn promote(&mut self, key: &JobKey) {
        let mut behind = self.behind.remove(key).unwrap_or_default();
        let Some((_, _, newest)) = behind.pop_last() else {
            return;
        };
        for (_, _, id) in behind {
            self.put(id, At::Overtaken);
            if let Some(known) = self.known.get(&id) {
                self.overtaken.add(known.eval.clone());
            }
        }
        if let Some(eval) = self.known.get(&newest).map(|known| known.eval.clone()) {
            self.queue(&eval);
        }
    }
}

//! Chooses the next operation of one worker on the shared variables and jobs.

use std::collections::BTreeMap;

use runtime::Mint;

use crate::history::{Call, Outcome};

/// Reads per ten operations.
const READS: u64 = 4;
/// Check-and-sets per ten writes.
const CONDITIONAL: u64 = 8;

/// One worker's choices, and what it has learned from their outcomes.
///
/// A worker can write only a key whose index it has seen, and in a short run chance may never bring it back to such a
/// key. So it reads one key and sets that key conditionally until the servers have judged a check-and-set. After that
/// it chooses at random.
pub struct Chooser {
    worker: usize,
    keys: u64,
    writes: u64,
    /// The last index that this worker saw for each key.
    known: BTreeMap<u64, u64>,
    /// The key of the first check-and-set, until that has a definite outcome.
    opening: Option<u64>,
}

impl Chooser {
    /// The choices of the worker with this number, among keys that are numbered from 0.
    pub fn new(worker: usize, keys: u64) -> Chooser {
        Chooser { worker, keys, writes: 0, known: BTreeMap::new(), opening: Some(worker as u64 % keys) }
    }

    /// The number of a key, and the call on it.
    pub fn choose(&mut self, mint: &Mint) -> (u64, Call) {
        let is_opening = self.opening.is_some();
        let key = self.opening.unwrap_or_else(|| mint.below(self.keys));
        let wants_to_write = is_opening || mint.below(10) >= READS;
        let Some(&index) = self.known.get(&key).filter(|_| wants_to_write) else {
            return (key, Call::Read);
        };
        self.writes += 1;
        let is_conditional = is_opening || mint.below(10) < CONDITIONAL;
        let value = format!("w{}-{}", self.worker, self.writes);
        (key, Call::Write { value, expected: is_conditional.then_some(index) })
    }

    /// Notes the outcome of the call that was chosen last.
    pub fn learn(&mut self, key: u64, outcome: &Outcome) {
        match outcome {
            Outcome::Written(index) | Outcome::Read(index, _) => self.known.insert(key, *index),
            // Forget the index until a read shows it again.
            Outcome::Refused(_) | Outcome::Unknown | Outcome::NotDone => self.known.remove(&key),
        };
        if matches!(outcome, Outcome::Written(_) | Outcome::Refused(_)) {
            self.opening = None;
        }
    }
}

//! The checks of the reliability promises, and their results.

pub mod acknowledged;
pub mod fits;
pub mod indexes;
pub mod minority;
mod promise;
pub mod registers;
pub mod replicas;
pub mod restarts;
pub mod settled;
pub mod snapshot;
pub mod tasks;

pub use promise::Promise;

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// Maximum number of violation messages kept per promise. Further violations are only counted.
const MESSAGES_MAX: usize = 8;

/// Checks and violations by promise. Clones share the data.
#[derive(Debug, Clone, Default)]
pub struct Verdict(Arc<Mutex<BTreeMap<Promise, Found>>>);

/// The results for one promise.
#[derive(Debug, Clone, Default)]
pub struct Found {
    pub checks: u64,
    pub broken: u64,
    /// Messages of the first violations.
    pub messages: Vec<String>,
}

impl Verdict {
    fn change(&self, promise: Promise, change: impl FnOnce(&mut Found)) {
        change(self.0.lock().entry(promise).or_default());
    }

    /// Counts checks.
    pub fn checked(&self, promise: Promise, times: u64) {
        self.change(promise, |found| found.checks += times);
    }

    /// Records a violation.
    pub fn broken(&self, promise: Promise, how: impl Into<String>) {
        self.change(promise, |found| {
            found.broken += 1;
            if found.messages.len() < MESSAGES_MAX {
                found.messages.push(how.into());
            }
        });
    }

    /// Counts one check and records a violation unless `holds`.
    pub fn expect(&self, promise: Promise, holds: bool, otherwise: impl FnOnce() -> String) {
        self.checked(promise, 1);
        if !holds {
            self.broken(promise, otherwise());
        }
    }

    pub fn of(&self, promise: Promise) -> Found {
        self.0.lock().get(&promise).cloned().unwrap_or_default()
    }

    /// The total number of violations.
    pub fn violations(&self) -> u64 {
        Promise::ALL.into_iter().map(|promise| self.of(promise).broken).sum()
    }

    /// Merges another verdict into this one.
    pub fn add(&self, other: &Verdict) {
        for promise in Promise::ALL {
            let theirs = other.of(promise);
            self.change(promise, |found| {
                found.checks += theirs.checks;
                found.broken += theirs.broken;
                found.messages.extend(theirs.messages);
                found.messages.truncate(MESSAGES_MAX);
            });
        }
    }
}

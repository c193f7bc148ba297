//! The promises P1 to P10 of the reliability page: one file for each, and what came of checking them.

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
use std::sync::{Arc, Mutex, PoisonError};

/// Violations of one promise that are told in full; more are only counted.
const TOLD_MAX: usize = 8;

/// How often each promise was checked, and what was found broken. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Verdict(Arc<Mutex<BTreeMap<Promise, Found>>>);

/// What was found of one promise.
#[derive(Debug, Clone, Default)]
pub struct Found {
    /// How often it was checked.
    pub checks: u64,
    /// How often it was broken.
    pub broken: u64,
    /// The first of those, in words.
    pub told: Vec<String>,
}

impl Verdict {
    fn change(&self, promise: Promise, change: impl FnOnce(&mut Found)) {
        change(self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(promise).or_default());
    }

    /// It was looked at so many times.
    pub fn checked(&self, promise: Promise, times: u64) {
        self.change(promise, |found| found.checks += times);
    }

    /// It was broken, and so.
    pub fn broken(&self, promise: Promise, how: impl Into<String>) {
        self.change(promise, |found| {
            found.broken += 1;
            if found.told.len() < TOLD_MAX {
                found.told.push(how.into());
            }
        });
    }

    /// One check, with its result.
    pub fn expect(&self, promise: Promise, holds: bool, otherwise: impl FnOnce() -> String) {
        self.checked(promise, 1);
        if !holds {
            self.broken(promise, otherwise());
        }
    }

    /// What was found of one promise.
    pub fn of(&self, promise: Promise) -> Found {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&promise).cloned().unwrap_or_default()
    }

    /// How often anything was broken.
    pub fn violations(&self) -> u64 {
        Promise::ALL.into_iter().map(|promise| self.of(promise).broken).sum()
    }

    /// Adds what another one found.
    pub fn add(&self, other: &Verdict) {
        for promise in Promise::ALL {
            let theirs = other.of(promise);
            self.change(promise, |found| {
                found.checks += theirs.checks;
                found.broken += theirs.broken;
                found.told.extend(theirs.told);
                found.told.truncate(TOLD_MAX);
            });
        }
    }
}

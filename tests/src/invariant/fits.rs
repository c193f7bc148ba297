//! `Capacity`: the allocations of every node fit its resources.

use super::snapshot::Saved;
use super::{Promise, Verdict};

/// Checks node capacity and all other state invariants.
pub fn check(verdict: &Verdict, server: &str, saved: &Saved) {
    verdict.checked(Promise::Capacity, saved.state.nodes().count() as u64);
    if let Err(fault) = saved.state.check() {
        verdict.broken(Promise::Capacity, format!("{server} at index {}: {fault}", saved.index));
    }
}

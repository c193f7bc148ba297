//! `CheckAndSet` and the reads of `Durability`: shared variables and jobs behave as linearizable registers.

use super::{Promise, Verdict};
use crate::history::{Operation, check};

/// Checks a history. Faulty conditional writes violate `CheckAndSet`, faulty reads `Durability`.
pub fn judge(verdict: &Verdict, operations: &[Operation]) {
    let checked = check(operations);
    verdict.checked(Promise::CheckAndSet, checked.conditional);
    verdict.checked(Promise::Durability, checked.reads + checked.writes);
    for fault in checked.violations {
        let conditional = ["a check-and-set", "refused", "two writes"];
        let conditional = conditional.iter().any(|word| fault.starts_with(word));
        verdict.broken(if conditional { Promise::CheckAndSet } else { Promise::Durability }, fault);
    }
}

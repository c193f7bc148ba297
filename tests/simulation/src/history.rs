//! Records client operations and checks them for linearizability.
//!
//! # Why this checker is right
//!
//! A history is linearizable if each operation can be assigned a point between its call and its return, such that the
//! operations in that order behave like a single register. Finding these points is hard in general, but here the
//! responses contain them:
//!
//! 1. Each command increments the state machine's index. An acknowledged write returns the index `i` at which it was
//!    applied, so writes are ordered by index. Two writes with the same index are an error.
//! 2. A read returns the value and the index `m` of the last change (0 if never written). It is ordered after the write
//!    at `m` and before the next known write.
//! 3. A write with unknown outcome has no index. It may take effect at any time after its call, or never. It imposes no
//!    constraint until a read returns its unique value; it then counts as a write at that read's index.
//!
//! This order is a linearization if and only if these rules hold:
//!
//! - *One value per index.* All reads of the change at `m` return the same value: that of the write acknowledged at `m`
//!   or, if there is none, of a write with unknown outcome that was called before the read returned.
//! - *Real time.* If A returned before B was called, A's index is at most B's, and strictly less if B is a write.
//! - *Stops.* A stop acknowledged at `i` means that the job was stopped at `i`, perhaps already earlier. A later read
//!   returns a change at `i` or later, or an earlier one with the value "stopped".
//! - *Check-and-set.* If a write that expected `e` succeeded at `i`, no known write lies between `e` and `i`. If it was
//!   refused at `i` and found index `a`, then `a` differs from `e` and no known write lies between `a` and `i`.
//!
//! The rules are necessary, because each follows from the definition of a register. They are sufficient, because with
//! the indexes as points the real-time rule makes the order respect real time, and the others make every response that
//! of a register. Reads between two writes can be ordered by their calls. A history is linearizable if each register's
//! is, so registers are checked separately.

use std::collections::BTreeMap;

use crate::promise::Promise;

/// The value that every stop writes.
pub(crate) const STOPPED: u64 = 999_999;

/// A register: a job or a variable.
pub type Key = String;

/// One operation of one client.
#[derive(Debug, Clone)]
pub struct Operation {
    pub client: usize,
    pub key: Key,
    /// Logical times of call and return, from a counter shared by all clients. An unanswered operation never returns.
    pub called: u64,
    pub returned: u64,
    pub what: OperationKind,
}

/// An operation's kind and result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OperationKind {
    /// A successful write, conditional if `expected` is set.
    Wrote { value: u64, index: u64, expected: Option<u64> },
    /// A write with unknown outcome.
    MayHaveWritten { value: u64 },
    /// A check-and-set refused at `index`. `actual` is the modify index that it found, if reported.
    Refused { index: u64, expected: u64, actual: Option<u64> },
    /// The job was stopped at or before `index`, so its value is [`STOPPED`].
    Stopped { index: u64 },
    /// A read, with the modify index and value that it returned.
    Read { modified: u64, value: u64 },
}

#[derive(Debug, Default)]
pub struct History {
    operations: Vec<Operation>,
    clock: u64,
}

pub struct Verdict {
    /// Number of checks per promise.
    pub(crate) checked: Vec<(Promise, u64)>,
    /// The first contradiction.
    pub broken: Option<(Promise, String)>,
}

impl History {
    /// The next logical time.
    pub(crate) fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }

    /// Records a finished operation.
    pub fn push(&mut self, operation: Operation) {
        self.operations.push(operation);
    }

    /// The number of operations that got a response.
    pub(crate) fn acknowledged(&self) -> u64 {
        let open = |operation: &&Operation| matches!(operation.what, OperationKind::MayHaveWritten { .. });
        (self.operations.len() - self.operations.iter().filter(open).count()) as u64
    }

    /// Checks every register.
    pub fn check(&self) -> Verdict {
        let mut by_key: BTreeMap<&Key, Vec<&Operation>> = BTreeMap::new();
        for operation in &self.operations {
            by_key.entry(&operation.key).or_default().push(operation);
        }
        let mut verdict = Verdict { checked: Vec::new(), broken: None };
        for (key, operations) in by_key {
            if let Err((promise, how)) = check_register(&operations, &mut verdict.checked) {
                verdict.broken.get_or_insert((promise, format!("{key}: {how}")));
            }
        }
        verdict
    }
}

type Contradiction = (Promise, String);

fn check_register(all: &[&Operation], checked: &mut Vec<(Promise, u64)>) -> Result<(), Contradiction> {
    let writes = values_by_index(all)?;
    checked.push((Promise::Durability, real_time(all)?));
    checked.push((Promise::CheckAndSet, conditions(all, &writes)?));
    Ok(())
}

/// Checks the rule "one value per index".
fn values_by_index(all: &[&Operation]) -> Result<BTreeMap<u64, u64>, Contradiction> {
    let mut writes = BTreeMap::new();
    for operation in all {
        if let OperationKind::Wrote { value, index, .. } = operation.what
            && writes.insert(index, value).is_some()
        {
            return Err((Promise::CheckAndSet, format!("two writes were acknowledged at index {index}")));
        }
    }
    for operation in all {
        let OperationKind::Read { modified, value } = operation.what else { continue };
        if modified == 0 {
            continue;
        }
        let known = writes.get(&modified).copied();
        let open = || {
            all.iter().any(|other| {
                let may = match other.what {
                    OperationKind::MayHaveWritten { value: written } => written == value,
                    OperationKind::Stopped { .. } => value == STOPPED,
                    _ => false,
                };
                may && other.called < operation.returned
            })
        };
        if known.is_some_and(|known| known != value) || known.is_none() && !open() {
            let how =
                format!("client {} read {value} as of {modified}, which no client wrote", operation.client);
            return Err((Promise::Durability, how));
        }
        writes.insert(modified, value);
    }
    Ok(writes)
}

/// Checks that an operation that returned before another was called is not ordered after it.
fn real_time(all: &[&Operation]) -> Result<u64, Contradiction> {
    let mut pairs = 0;
    for before in all {
        if let OperationKind::Stopped { index } = before.what {
            pairs += after_stop(all, before, index)?;
        }
        let place = match before.what {
            OperationKind::Wrote { index, .. } => index,
            OperationKind::Read { modified, .. } => modified,
            _ => continue,
        };
        for after in all.iter().filter(|after| before.returned < after.called) {
            let (found, strictly) = match after.what {
                OperationKind::Wrote { index, .. } => (index, true),
                OperationKind::Read { modified, .. } => (modified, false),
                _ => continue,
            };
            pairs += 1;
            if found < place || strictly && found == place {
                let how = format!(
                    "{:?} of client {} came after {:?} of client {} had ended",
                    after.what, after.client, before.what, before.client
                );
                return Err((Promise::Durability, how));
            }
        }
    }
    Ok(pairs)
}

/// Checks that no read shows a stopped job as running, unless it was registered again.
fn after_stop(all: &[&Operation], stop: &Operation, index: u64) -> Result<u64, Contradiction> {
    let mut looked_at = 0;
    for after in all.iter().filter(|after| stop.returned < after.called) {
        let OperationKind::Read { modified, value } = after.what else { continue };
        looked_at += 1;
        if modified < index && value != STOPPED {
            let how =
                format!("client {} read {value} as of {modified} after a stop at {index}", after.client);
            return Err((Promise::Durability, how));
        }
    }
    Ok(looked_at)
}

/// Checks the check-and-set rule.
fn conditions(all: &[&Operation], writes: &BTreeMap<u64, u64>) -> Result<u64, Contradiction> {
    let mut looked_at = 0;
    for operation in all {
        let (index, found) = match operation.what {
            OperationKind::Wrote { index, expected: Some(expected), .. } => (index, expected),
            OperationKind::Refused { index, actual: Some(actual), expected } => {
                if actual == expected {
                    let how = format!("a write was refused although the last change was at {expected}");
                    return Err((Promise::CheckAndSet, how));
                }
                (index, actual)
            }
            _ => continue,
        };
        looked_at += 1;
        if let Some((between, _)) = writes.range(found + 1..index).next() {
            let how = format!(
                "client {}: {:?}, but there was a write at {between}",
                operation.client, operation.what
            );
            return Err((Promise::CheckAndSet, how));
        }
    }
    Ok(looked_at)
}

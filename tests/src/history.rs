//! Histories of client operations, and their linearizability check.
//!
//! # Why the check is right
//!
//! Each key is a register that is absent at index 0. The state machine gives every write a unique index, and every
//! response includes the index of the write that it shows. The order of writes is therefore known, and the check only
//! has to verify that it agrees with real time.
//!
//! Each operation gets a position: a write its own index, a read the index that it saw, and a refused check-and-set the
//! index that caused the refusal. Sort by position, with the write before its reads and those reads by start time. The
//! history is linearizable if and only if
//!
//! 1. no two writes share an index, and each read returns the value written at its index;
//! 2. a successful check-and-set expected the index of the preceding write, and a refused one expected an index other
//!    than the one it found;
//! 3. if X ended before Y began, X's position is at most Y's, and strictly less if Y is a write.
//!
//! *Sufficient:* by rule 3 the order respects real time (reads at one position are sorted by start, so none ended
//! before an earlier one began), and by rules 1 and 2 every response is that of a register. *Necessary:* any
//! linearization orders writes by index and puts each read between the write that it saw and the next. That equals the
//! sorted order, except among reads at one position, whose order affects no response.
//!
//! Some writes have an unknown outcome, because the server died or the response was lost. Values are unique, so a read
//! of such a value proves that the write happened and gives its index. It may have taken effect at any time after it
//! was sent, so it never counts as ended. An unobserved write is left out without weakening the check: no response
//! depends on it, and by rule 2 no successful check-and-set can directly follow it without having seen its index. A
//! write that certainly failed must never be observed.
//!
//! The check takes `n log n` time, so long histories are no problem.

pub mod check;

pub use check::{Checked, check};

/// A request on a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Call {
    /// Writes a unique value, conditionally if `expected` is set.
    Write {
        value: String,
        /// The required current index; 0 for absent.
        expected: Option<u64>,
    },
    /// Reads, linearizably.
    Read,
}

/// The result of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The write succeeded at this index.
    Written(u64),
    /// The index and value read: 0 and `None` if the key is absent.
    Read(u64, Option<String>),
    /// A check-and-set was refused, because the key was at that index.
    Refused(u64),
    /// The write may or may not have happened.
    Unknown,
    /// The request never reached a server or was rejected without effect.
    NotDone,
}

/// One operation, as its client saw it. Times are of one clock for the whole history, µs.
#[derive(Debug, Clone)]
pub struct Operation {
    pub key: String,
    /// The client's name, for messages.
    pub client: String,
    /// The time of the request.
    pub start: u64,
    /// The time of the response. Ignored if the outcome is unknown.
    pub end: u64,
    pub call: Call,
    pub outcome: Outcome,
}

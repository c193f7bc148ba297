//! The budget of one evaluation of a job file or template: bytes produced and steps taken.
//!
//! [`within`] gives the calling thread a budget. The budget is not an argument, because then each new function would
//! have to pass it on, and constructors, conversions and `Clone` could not count at all. The counts depend only on the
//! input. Outside [`within`] nothing is limited.
//!
//! Bytes are never given back, so their limit also bounds what is held at one time. After the first refusal all
//! further requests are refused too. Code that cannot fail may therefore return an empty result once it is refused:
//! the evaluation fails as a whole.

mod cancel;
mod meter;
mod reading;
#[cfg(test)]
mod tests;

use std::fmt;

pub use cancel::Cancel;
use meter::{METER, Scope};
pub use reading::{Reading, room_to_decode};

/// Bytes of memory, and steps of about 100 ns each in an optimized build.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Amount {
    pub bytes: usize,
    pub steps: usize,
}

/// Why an evaluation must stop. It reads as the end of a sentence whose subject is what was evaluated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    /// The limit on bytes, which it holds, would be passed.
    Bytes(usize),
    /// The limit on steps, which it holds, would be passed.
    Steps(usize),
    Cancelled,
}

/// What an evaluation used, and why it stopped if it did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Account {
    /// Without refused requests, but with all that [`allocated`] reported.
    pub spent: Amount,
    pub stop: Option<Stop>,
}

/// Runs an evaluation under a budget. If the account has a `stop`, the result is incomplete and must be discarded.
pub fn within<T>(limit: Amount, cancel: Option<&Cancel>, evaluate: impl FnOnce() -> T) -> (T, Account) {
    let _scope = Scope::enter(limit, cancel);
    let result = evaluate();
    (result, METER.with(|meter| Account { spent: meter.spent.get(), stop: meter.stop.get() }))
}

/// Asks for steps before they are taken.
///
/// # Errors
///
/// The evaluation must stop. The same holds for the other requests.
#[inline]
pub fn steps(count: usize) -> Result<(), Stop> {
    spend(Amount { bytes: 0, steps: count })
}

/// Asks for bytes before they are allocated.
#[inline]
pub fn bytes(count: usize) -> Result<(), Stop> {
    spend(Amount { bytes: count, steps: 0 })
}

/// Asks for bytes and steps at once.
#[inline]
pub fn spend(amount: Amount) -> Result<(), Stop> {
    METER.with(|meter| meter.spend(amount))
}

/// Asks whether this many bytes are left, without spending them. It is for memory that is freed again before anything
/// else is evaluated, and for a result that its constructor will count.
pub fn room(count: usize) -> Result<(), Stop> {
    let fits = METER.with(|meter| meter.spent.get().bytes.saturating_add(count) <= meter.limit.get().bytes);
    if fits { check() } else { bytes(count) }
}

/// Counts bytes that exist already. Unlike [`bytes`], it counts them even past the limit, so that a test sees which
/// function allocated before it asked.
pub fn allocated(count: usize) -> Result<(), Stop> {
    bytes(count).inspect_err(|_| {
        METER.with(|meter| {
            meter.spent.update(|spent| Amount { bytes: spent.bytes.saturating_add(count), ..spent })
        });
    })
}

/// Asks whether the evaluation may go on.
#[inline]
pub fn check() -> Result<(), Stop> {
    METER.with(|meter| meter.stop.get()).map_or(Ok(()), Err)
}

/// Makes the next request notice a cancellation, for work that takes time but no steps.
pub fn look_for_cancellation() {
    METER.with(|meter| meter.next_look.set(0));
}

/// A copy of a text, or an empty text if the budget refuses it.
pub fn copy(text: &str) -> String {
    bytes(text.len()).map_or_else(|_| String::new(), |()| text.to_owned())
}

impl fmt::Display for Stop {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bytes(limit) => write!(out, "needs more than the limit of {} MiB of memory", limit >> 20),
            Self::Steps(limit) => write!(out, "takes more than the limit of {limit} steps"),
            Self::Cancelled => out.write_str("was cancelled"),
        }
    }
}

impl std::error::Error for Stop {}

/// The functions of both languages fail with a message.
impl From<Stop> for String {
    fn from(stop: Stop) -> Self {
        format!("the evaluation {stop}")
    }
}

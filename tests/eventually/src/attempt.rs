//! The results that end a wait.

use std::fmt::Debug;

/// What one attempt gives: `true`, `Some` or `Ok` ends the wait.
pub trait Attempt {
    type Value;

    /// The value, or what the attempt found instead.
    fn outcome(self) -> Result<Self::Value, impl Debug>;
}

impl Attempt for bool {
    type Value = ();

    fn outcome(self) -> Result<(), impl Debug> {
        self.then_some(()).ok_or(false)
    }
}

impl<T> Attempt for Option<T> {
    type Value = T;

    fn outcome(self) -> Result<T, impl Debug> {
        self.ok_or(None::<()>)
    }
}

impl<T, E: Debug> Attempt for Result<T, E> {
    type Value = T;

    fn outcome(self) -> Result<T, impl Debug> {
        self
    }
}

//! Locks a mutex and ignores poisoning.
//!
//! Every critical section of the storage crates leaves its data valid at each step.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks `mutex`, also when another holder panicked.
pub fn lock<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

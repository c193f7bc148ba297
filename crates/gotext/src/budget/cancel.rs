//! The signal with which another thread ends an evaluation.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Ends the evaluations that were given this value or a clone of it.
#[derive(Debug, Clone, Default)]
pub struct Cancel(Arc<AtomicBool>);

impl Cancel {
    /// Makes the evaluations stop within a few thousand steps. A call of a library that has begun runs to its end.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// A guard that cancels when it is dropped, as the future of a request is when its caller leaves.
    #[must_use = "the guard cancels as soon as it is dropped"]
    pub fn on_drop(&self) -> impl Send + Sync + use<> {
        Guard(self.clone())
    }

    /// For work that counts no steps.
    pub fn is_cancelled(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

struct Guard(Cancel);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

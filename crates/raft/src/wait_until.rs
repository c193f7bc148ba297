//! Waits for a condition on shared data.

use std::pin::pin;

use tokio::sync::Notify;

/// Calls `check` after each signal of `changed` until it returns a value.
pub(crate) async fn until<T>(changed: &Notify, check: impl Fn() -> Option<T>) -> T {
    loop {
        let mut changed = pin!(changed.notified());
        // Subscribe before the check, so that no change is missed.
        changed.as_mut().enable();
        if let Some(seen) = check() {
            return seen;
        }
        changed.await;
    }
}

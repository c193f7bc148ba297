//! A clock that stands still while entries or a snapshot are on their way to a follower.
//!
//! The limits of writes run on it. They then end a write that is stuck, but not one that a slow link is carrying.

use std::pin::pin;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

pub(crate) struct TransferClock {
    start: Instant,
    /// For how long the clock has stood still, and until when.
    stopped: Mutex<(Duration, Instant)>,
}

impl Default for TransferClock {
    fn default() -> TransferClock {
        let start = Instant::now();
        TransferClock { start, stopped: Mutex::new((Duration::ZERO, start)) }
    }
}

impl TransferClock {
    pub(crate) fn now(&self) -> Duration {
        self.start.elapsed().saturating_sub(self.stopped.lock().0)
    }

    /// Takes back the time since a transfer `began`. Time that several transfers share counts once.
    pub(super) fn stood_still_since(&self, began: Instant) {
        let ((total, until), now) = (&mut *self.stopped.lock(), Instant::now());
        *total += now.saturating_duration_since(began.max(*until));
        *until = now;
    }

    /// The result of `work`, unless it takes longer than `limit` on this clock.
    pub(crate) async fn within<T>(&self, limit: Duration, work: impl Future<Output = T>) -> Option<T> {
        let (due, mut work, mut left) = (self.now() + limit, pin!(work), limit);
        while !left.is_zero() {
            if let Ok(done) = tokio::time::timeout(left, &mut work).await {
                return Some(done);
            }
            left = due.saturating_sub(self.now());
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_limit_is_longer_by_the_time_of_transfers() {
        let (clock, began) = (TransferClock::default(), Instant::now());
        let transfer = async || {
            for _ in 0..20 {
                tokio::time::sleep(Duration::from_secs(1)).await;
                clock.stood_still_since(began);
            }
        };
        let waiting = clock.within(Duration::from_secs(5), std::future::pending::<()>());
        assert_eq!(futures::join!(waiting, transfer(), transfer()).0, None);
        assert_eq!(began.elapsed().as_secs(), 25);
    }
}

//! Holds new jobs back while the scheduler is too far behind. See `docs/internals/overload.md`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, Semaphore, watch};

/// Registrations that may wait for the scheduler, unless the limit of evaluations is lower.
const WAITING_MAX: usize = 1_024;
/// How long one of them waits before it is refused.
const PATIENCE: Duration = Duration::from_secs(5);

pub struct Backlog {
    /// The key `server.eval_backlog_limit`.
    limit: usize,
    /// The state index from which new jobs wait. Each command that the broker has not seen may hold an evaluation.
    full_at: watch::Sender<u64>,
    /// Registrations on their way to the log.
    admitted: AtomicU64,
    places: Semaphore,
    /// Only the first in line watches `full_at`, which changes with every commit.
    first: Mutex<()>,
}

/// Counts a registration until it is applied or has failed.
pub struct Admitted<'a>(&'a AtomicU64);

impl Drop for Admitted<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Backlog {
    pub fn new(limit: usize) -> Self {
        let (full_at, places) = (watch::Sender::new(u64::MAX), Semaphore::new(WAITING_MAX.min(limit)));
        Backlog { limit, full_at, admitted: AtomicU64::new(0), places, first: Mutex::default() }
    }

    /// The broker has seen the state up to `index`, and `ready` evaluations wait for a worker.
    pub fn note(&self, index: u64, ready: usize) {
        self.full_at.send_replace(index + self.limit.saturating_sub(ready) as u64);
    }

    /// The broker has ended.
    pub(crate) fn forget(&self) {
        self.full_at.send_replace(u64::MAX);
    }

    /// Waits for room. `index` returns that of the newest state. `None` if too many wait, or no room comes in time.
    pub async fn admit(&self, index: impl Fn() -> u64) -> Option<Admitted<'_>> {
        let has_room = |full_at: &u64| index() + self.admitted.load(Ordering::Relaxed) < *full_at;
        let others_wait = self.places.available_permits() < WAITING_MAX.min(self.limit);
        if others_wait || !has_room(&self.full_at.borrow()) {
            let _place = self.places.try_acquire().ok()?;
            let room = async {
                let _first = self.first.lock().await;
                self.full_at.subscribe().wait_for(has_room).await.ok().map(drop)
            };
            // Boxed, because this rare path would otherwise enlarge the future of every write.
            Box::pin(tokio::time::timeout(PATIENCE, room)).await.ok()??;
        }
        self.admitted.fetch_add(1, Ordering::Relaxed);
        Some(Admitted(&self.admitted))
    }
}

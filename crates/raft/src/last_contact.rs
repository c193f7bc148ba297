//! When this server last heard from the leader or, as the leader, from a quorum.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

/// The time of the last contact. A server that never heard of any counts from its start.
#[derive(Debug)]
pub(crate) struct LastContact {
    start: Instant,
    /// Milliseconds from the start to the last contact.
    last_ms: AtomicU64,
}

impl Default for LastContact {
    fn default() -> Self {
        LastContact { start: Instant::now(), last_ms: AtomicU64::new(0) }
    }
}

impl LastContact {
    fn ms_at(&self, at: Instant) -> u64 {
        u64::try_from(at.duration_since(self.start).as_millis()).unwrap_or(u64::MAX)
    }

    pub(crate) fn heard_at(&self, at: Instant) {
        // Replies may arrive out of order.
        self.last_ms.fetch_max(self.ms_at(at), Ordering::Relaxed);
    }

    pub(crate) fn heard_before(&self, ago: Duration) {
        if let Some(at) = Instant::now().checked_sub(ago) {
            self.heard_at(at);
        }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        let now_ms = self.ms_at(Instant::now());
        Duration::from_millis(now_ms.saturating_sub(self.last_ms.load(Ordering::Relaxed)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_contact_wins() {
        let contact = LastContact::default();
        let later = |ms| contact.start + Duration::from_millis(ms);
        contact.heard_at(later(300));
        contact.heard_at(later(200));
        // Longer ago than the start.
        contact.heard_before(Duration::from_secs(3_600));
        assert_eq!(contact.last_ms.load(Ordering::Relaxed), 300);
    }
}

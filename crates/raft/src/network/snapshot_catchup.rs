//! Tracks which log entries the followers that are catching up still need.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A follower that is sent nothing for this long is no longer catching up.
const NEXT: Duration = Duration::from_secs(1);

/// For each follower, the index after which it resumes, and when that record expires.
#[derive(Debug, Default)]
pub(crate) struct SnapshotCatchup(Mutex<BTreeMap<u64, (u64, Instant)>>);

impl SnapshotCatchup {
    /// Notes a transfer to `follower` that covers entries up to `index` and takes at most `limit`.
    pub(super) fn sending(&self, follower: u64, index: u64, limit: Duration) {
        self.0.lock().insert(follower, (index, Instant::now() + limit));
    }

    /// Notes that the transfer has ended.
    pub(super) fn sent(&self, follower: u64, index: u64) {
        self.sending(follower, index, NEXT);
    }

    /// The lowest index after which a follower needs the log.
    pub(crate) fn after(&self) -> Option<u64> {
        let now = Instant::now();
        self.0.lock().values().filter(|(_, until)| *until > now).map(|(index, _)| *index).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_slowest_follower_that_catches_up_counts() {
        let needed = SnapshotCatchup::default();
        assert_eq!(needed.after(), None);
        needed.sending(1, 100, Duration::from_secs(60));
        needed.sent(2, 50);
        assert_eq!(needed.after(), Some(50));
        tokio::time::advance(NEXT).await;
        assert_eq!(needed.after(), Some(100), "it takes its time");
        needed.sent(1, 100);
        tokio::time::advance(NEXT).await;
        assert_eq!(needed.after(), None);
    }
}

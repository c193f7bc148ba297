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
    /// Notes that `follower` needs the log after `index`. A transfer that takes long says so again and again.
    pub(super) fn after_index(&self, follower: u64, index: u64) {
        self.0.lock().insert(follower, (index, Instant::now() + NEXT));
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
        needed.after_index(2, 50);
        tokio::time::advance(NEXT / 2).await;
        needed.after_index(1, 100);
        assert_eq!(needed.after(), Some(50));
        tokio::time::advance(NEXT / 2).await;
        assert_eq!(needed.after(), Some(100));
        tokio::time::advance(NEXT).await;
        assert_eq!(needed.after(), None);
    }
}

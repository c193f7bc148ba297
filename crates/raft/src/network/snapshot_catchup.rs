//! Tracks which log entries the followers that are catching up still need.
//!
//! A record does not expire, because a leader that stalls could not renew it. It ends when a call to a silent follower
//! fails, when the follower leaves the cluster, or with the leader's term.

use std::collections::BTreeMap;

use parking_lot::Mutex;

/// For each follower, the index after which it resumes.
#[derive(Debug, Default)]
pub(crate) struct SnapshotCatchup(Mutex<BTreeMap<u64, u64>>);

impl SnapshotCatchup {
    /// Notes that `follower` needs the log after `index`.
    pub(super) fn after_index(&self, follower: u64, index: u64) {
        self.0.lock().insert(follower, index);
    }

    /// Keeps no more entries for the other servers.
    pub(crate) fn retain(&self, follows: impl Fn(u64) -> bool) {
        self.0.lock().retain(|follower, _| follows(*follower));
    }

    /// The lowest index after which a follower needs the log.
    pub(crate) fn after(&self) -> Option<u64> {
        self.0.lock().values().copied().min()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_slowest_follower_counts_however_long_the_leader_stalls() {
        let needed = SnapshotCatchup::default();
        assert_eq!(needed.after(), None);
        needed.after_index(2, 50);
        needed.after_index(1, 100);
        tokio::time::advance(Duration::from_secs(600)).await;
        assert_eq!(needed.after(), Some(50));
        needed.retain(|follower| follower == 1);
        assert_eq!(needed.after(), Some(100));
    }
}

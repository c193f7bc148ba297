//! Decides when followers learn of commits.
//!
//! A message for each commit would be half of all messages. While entries keep coming, the commit travels with one of
//! the next entries, unless a reader or a client agent waits for it at a follower.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::log_types::LogId;
use crate::type_config::TypeConfig;
use crate::wait_until::until;

/// Minimum interval between commit notices to a follower, and their maximum delay.
const NOTICE_INTERVAL: Duration = Duration::from_millis(5);
/// After this long without a notice, the next commit is sent at once.
const QUIET: Duration = Duration::from_millis(20);
/// How long a reply proves that a follower is alive: half a heartbeat.
const FRESH: Duration = Duration::from_millis(50);

/// The leader's record of appended entries and of commits that are awaited at followers.
#[derive(Default)]
pub(crate) struct CommitInterest {
    /// The newest entry that this server appended as the leader.
    appended: AtomicU64,
    appending: Notify,
    /// The newest entry that is awaited at a follower.
    wanted: AtomicU64,
    wanting: Notify,
}

impl CommitInterest {
    /// Entries are on their way to the followers, up to `index`.
    pub(crate) fn appended(&self, index: u64) {
        self.appended.store(index, Ordering::Release);
        self.appending.notify_waiters();
    }

    /// Notes that `index` is awaited at a follower.
    pub(crate) fn want(&self, index: u64) {
        self.wanted.fetch_max(index, Ordering::AcqRel);
        self.wanting.notify_waiters();
    }

    /// Whether this server appended `index` as the leader, and a client may wait for it here.
    pub(crate) fn is_own(&self, index: u64) -> bool {
        self.appended.load(Ordering::Acquire) >= index
    }

    fn is_wanted(&self, index: u64) -> bool {
        self.wanted.load(Ordering::Acquire) >= index
    }

    /// Returns once `index` is awaited at a follower.
    async fn wanted(&self, index: u64) {
        until(&self.wanting, || self.is_wanted(index).then_some(())).await;
    }

    /// Waits for an entry after `last`. Returns false after the interval, or as soon as `committed` is awaited.
    async fn next_entry(&self, last: u64, committed: u64) -> bool {
        tokio::select! {
            biased;
            () = self.wanted(committed) => false,
            () = until(&self.appending, || self.is_own(last + 1).then_some(())) => true,
            () = tokio::time::sleep(NOTICE_INTERVAL) => false,
        }
    }
}

/// The commit notices that one follower has received in this term.
pub(crate) struct FollowerNotices {
    interest: Arc<CommitInterest>,
    committed: Option<LogId>,
    notified_at: Option<Instant>,
    answered_at: Option<Instant>,
}

impl FollowerNotices {
    pub(crate) fn new(interest: Arc<CommitInterest>) -> FollowerNotices {
        FollowerNotices { interest, committed: None, notified_at: None, answered_at: None }
    }

    /// The follower has answered.
    pub(crate) fn answered(&mut self) {
        self.answered_at = Some(Instant::now());
    }

    /// Returns whether to send the message, and may hold back its commit. A message that carries only a commit is
    /// skipped if an entry follows soon.
    pub(crate) async fn admit(&mut self, message: &mut AppendEntriesRequest<TypeConfig>) -> bool {
        let news = message.leader_commit.filter(|committed| Some(*committed) > self.committed);
        let Some(committed) = news else { return true };
        let within = |at: Option<Instant>, time| at.is_some_and(|at| at.elapsed() < time);
        if !self.interest.is_wanted(committed.index) {
            if !message.entries.is_empty() && within(self.notified_at, NOTICE_INTERVAL) {
                message.leader_commit = self.committed;
                return true;
            }
            let last = message.prev_log_id.map_or(0, |last| last.index);
            if message.entries.is_empty()
                && within(self.notified_at, QUIET)
                && within(self.answered_at, FRESH)
                && self.interest.next_entry(last, committed.index).await
            {
                return false;
            }
        }
        (self.committed, self.notified_at) = (Some(committed), Some(Instant::now()));
        true
    }

    /// Delays the next message to a follower until an interval after `sent`, unless a commit is awaited.
    pub(crate) async fn gather(&self, sent: Instant) {
        let unknown = self.committed.map_or(0, |committed| committed.index + 1);
        // The timeout is the normal outcome.
        let _ = tokio::time::timeout_at(sent + NOTICE_INTERVAL, self.interest.wanted(unknown)).await;
    }
}

#[cfg(test)]
mod tests {
    use openraft::{EntryPayload, Vote};
    use wal::Position;

    use super::*;
    use crate::log_types::log_id;
    use crate::type_config::Entry;

    fn at(index: u64) -> LogId {
        log_id(Position { term: 1, node: 1, index })
    }

    fn message(committed: u64, entry: Option<u64>) -> AppendEntriesRequest<TypeConfig> {
        AppendEntriesRequest {
            vote: Vote::new_committed(1, 1),
            prev_log_id: Some(at(committed)),
            entries: entry
                .map(|index| Entry { log_id: at(index), payload: EntryPayload::Blank })
                .into_iter()
                .collect(),
            leader_commit: Some(at(committed)),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_commit_travels_with_the_next_entry_or_alone_after_the_interval() {
        let interest = Arc::new(CommitInterest::default());
        let mut told = FollowerNotices::new(Arc::clone(&interest));
        assert!(told.admit(&mut message(1, None)).await, "news after a silence");
        told.answered();

        interest.appended(3);
        assert!(!told.admit(&mut message(2, None)).await, "the next entry is on its way");
        let mut next = message(2, Some(3));
        assert!(told.admit(&mut next).await);
        assert_eq!(next.leader_commit, Some(at(1)), "it was told a moment ago");
        tokio::time::advance(NOTICE_INTERVAL).await;
        let mut later = message(3, Some(4));
        assert!(told.admit(&mut later).await);
        assert_eq!(later.leader_commit, Some(at(3)));

        let before = Instant::now();
        assert!(told.admit(&mut message(4, None)).await, "no entry came");
        assert!(before.elapsed() >= NOTICE_INTERVAL);
    }

    #[tokio::test(start_paused = true)]
    async fn an_awaited_commit_is_sent_at_once() {
        let interest = Arc::new(CommitInterest::default());
        let mut told = FollowerNotices::new(Arc::clone(&interest));
        assert!(told.admit(&mut message(1, None)).await);
        told.answered();
        let before = Instant::now();
        let mut last = message(2, None);
        let (sent, ()) = futures::join!(told.admit(&mut last), async { interest.want(2) });
        assert!(sent);
        interest.want(3);
        let mut next = message(3, Some(4));
        assert!(told.admit(&mut next).await);
        assert_eq!((next.leader_commit, before.elapsed()), (Some(at(3)), Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn entries_are_batched_unless_a_commit_is_awaited() {
        let interest = Arc::new(CommitInterest::default());
        let mut told = FollowerNotices::new(Arc::clone(&interest));
        assert!(told.admit(&mut message(1, None)).await);
        interest.want(1);
        let sent = Instant::now();
        told.gather(sent).await;
        assert_eq!(sent.elapsed().as_millis(), NOTICE_INTERVAL.as_millis(), "that one is known there");
        let sent = Instant::now();
        futures::join!(told.gather(sent), async { interest.want(2) });
        assert_eq!(sent.elapsed(), Duration::ZERO);
    }
}

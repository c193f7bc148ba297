//! How long this server waits for a leader before it stands for election.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::log_types::Vote;
use crate::options::Options;

pub(crate) struct ElectionTimer {
    /// A voter refuses candidates for this long after it heard the leader.
    pub(crate) lease: Duration,
    /// The time that a candidate has to announce itself after this server voted for it.
    after_vote: Duration,
    until: Mutex<Instant>,
    /// True while no leader is heard. openraft keeps naming the last leader until there is a new one.
    missing: watch::Sender<bool>,
    /// Signalled when this server refuses a pre-vote.
    pub(crate) refusing: Notify,
}

impl ElectionTimer {
    /// A timer that has already expired.
    pub(crate) fn new(options: &Options) -> ElectionTimer {
        ElectionTimer {
            lease: Duration::from_millis(options.election_max_ms),
            after_vote: Duration::from_millis(options.election_min_ms),
            until: Mutex::new(Instant::now()),
            missing: watch::Sender::new(true),
            refusing: Notify::new(),
        }
    }

    /// Restarts the timer if the sender's vote, `theirs`, is that of a current leader.
    pub(crate) fn heard(&self, theirs: &Vote, mine: Option<Vote>) {
        if theirs.committed && mine.is_none_or(|mine| *theirs >= mine) {
            self.wait(self.lease);
            self.set_missing(false);
        }
    }

    /// Whether this server hears of no leader.
    pub(crate) fn missing(&self) -> watch::Receiver<bool> {
        self.missing.subscribe()
    }

    pub(crate) fn set_missing(&self, missing: bool) {
        self.missing.send_if_modified(|before| std::mem::replace(before, missing) != missing);
    }

    /// Gives the candidate that this server voted for time to win.
    pub(crate) fn voted(&self) {
        self.wait(self.after_vote);
    }

    /// Notes that this server refused a pre-vote.
    pub(crate) fn refuse(&self) {
        self.refusing.notify_waiters();
    }

    /// Restarts the timer after the others refused this server's pre-vote.
    pub(crate) fn begin_again(&self) {
        self.wait(Duration::ZERO);
    }

    pub(crate) fn wait(&self, time: Duration) {
        let mut until = self.until.lock();
        *until = (*until).max(Instant::now() + time);
    }

    pub(crate) fn until(&self) -> Instant {
        *self.until.lock()
    }

    pub(crate) fn is_over(&self) -> bool {
        self.until() <= Instant::now()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_current_leader_restarts_the_timer() {
        let election_timer = ElectionTimer::new(&Options::default());
        assert!(election_timer.is_over(), "nothing is known of a leader");
        let (old, new) = (Vote::new_committed(1, 7), Vote::new_committed(2, 8));
        election_timer.heard(&old, Some(Vote::new(2, 8)));
        assert!(election_timer.is_over(), "it was voted out");
        election_timer.heard(&new, Some(Vote::new(2, 8)));
        election_timer.voted();
        tokio::time::advance(election_timer.lease - Duration::from_millis(1)).await;
        assert!(!election_timer.is_over(), "a vote does not shorten a lease");
        tokio::time::advance(Duration::from_millis(1)).await;
        assert!(election_timer.is_over());
    }
}

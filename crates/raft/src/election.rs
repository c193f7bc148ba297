//! When this server stands for election: once it has heard of no leader for as long as a lease lasts, and a majority says
//! that it would vote for it (`docs/adr/0022`).
//!
//! Whoever stands without asking raises the term, and a leader that hears of a higher one leads no more. A server that
//! comes back, or one that nobody can reach, would end the reign of a leader whom all others follow.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::ServerState;
use openraft::error::Fatal;
use openraft::metrics::RaftServerMetrics;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::handle::Inner;
use crate::lock::lock;
use crate::member::Member;
use crate::network::client::Method;
use crate::options::Options;
use crate::proposer::is_leader;
use crate::store::log::Vote;
use crate::type_config::{LogId, log_id};
use crate::voters::{Verdict, Voters};
use crate::world;

/// How long this server waits for others to lead.
pub(crate) struct Patience {
    /// Voters give nobody their vote for so long after they heard the leader.
    lease: Duration,
    /// Whoever was voted for has so long to make itself known.
    introduction: Duration,
    until: Mutex<Instant>,
    /// Nobody is known to lead: openraft goes on naming the last one until there is another.
    missing: watch::Sender<bool>,
    /// Somebody else would stand, and this server would not vote for it.
    refusing: Notify,
}

impl Patience {
    /// That of a server that has heard of no leader yet.
    pub(crate) fn new(options: &Options) -> Patience {
        Patience {
            lease: Duration::from_millis(options.election_max_ms),
            introduction: Duration::from_millis(options.election_min_ms),
            until: Mutex::new(Instant::now()),
            missing: watch::Sender::new(true),
            refusing: Notify::new(),
        }
    }

    /// A message came from whoever has `theirs`, while this server's vote is `mine`.
    pub(crate) fn heard(&self, theirs: &Vote, mine: Option<Vote>) {
        if theirs.committed && mine.is_none_or(|mine| *theirs >= mine) {
            self.wait(self.lease);
            self.miss(false);
        }
    }

    /// Whether this server hears of no leader.
    pub(crate) fn missing(&self) -> watch::Receiver<bool> {
        self.missing.subscribe()
    }

    fn miss(&self, missing: bool) {
        self.missing.send_if_modified(|before| std::mem::replace(before, missing) != missing);
    }

    /// This server has voted.
    pub(crate) fn voted(&self) {
        self.wait(self.introduction);
    }

    /// This server would not vote for somebody who asked.
    pub(crate) fn refuse(&self) {
        self.refusing.notify_waiters();
    }

    /// Others would not vote for this server: it begins to wait again.
    fn begin_again(&self) {
        self.wait(Duration::ZERO);
    }

    fn wait(&self, time: Duration) {
        let mut until = lock(&self.until);
        *until = (*until).max(Instant::now() + time);
    }

    fn until(&self) -> Instant {
        *lock(&self.until)
    }

    fn is_over(&self) -> bool {
        self.until() <= Instant::now()
    }
}

/// Stands whenever that is due, until the core ends.
pub(crate) async fn run(inner: Arc<Inner>) {
    let mut server = inner.core.server_metrics();
    let mut pause = None;
    loop {
        let Some(voters) = candidacy(&inner, &server.borrow_and_update()) else {
            if server.changed().await.is_err() {
                return;
            }
            continue;
        };
        let due = inner.patience.until() + *pause.get_or_insert_with(|| draw(&inner.options, &voters));
        if Instant::now() < due {
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(due) => {}
                () = inner.patience.refusing.notified() => {
                    // Whoever is refused although nobody is waited for has the shorter log.
                    if inner.patience.is_over() {
                        inner.patience.wait(Duration::ZERO);
                        pause = Some(soon(&inner.options));
                    }
                }
            }
            continue;
        }
        pause = None;
        inner.patience.miss(true);
        if !would_win(&inner, &voters).await {
            inner.patience.begin_again();
            continue;
        }
        tracing::info!("nobody hears of a leader; this server stands for election");
        if stand(&inner).await.is_err() {
            return;
        }
    }
}

/// Has this server stand now, whoever else leads.
pub(crate) async fn stand(inner: &Inner) -> Result<(), Fatal<u64>> {
    // For itself.
    inner.patience.voted();
    crate::timers::CANDIDATE.add(1);
    inner.core.trigger().elect().await
}

/// The voters, if this server is one of them and nothing forbids it to lead.
fn candidacy(inner: &Inner, server: &RaftServerMetrics<u64, Member>) -> Option<Voters> {
    let membership = server.membership_config.membership();
    let may = server.state != ServerState::Leader
        && membership.voter_ids().any(|voter| voter == inner.me.id)
        && !inner.identity.has_left();
    may.then(|| Voters::of(membership, inner.me.id))
}

/// How long a server waits beyond its patience, so that two do not stand at the same moment again and again. Two
/// heartbeats at least: others may have heard the leader later, and one that hands over asks somebody in particular.
fn draw(options: &Options, voters: &Voters) -> Duration {
    if voters.is_alone() {
        return Duration::ZERO;
    }
    let range = options.election_max_ms.saturating_sub(options.election_min_ms).max(1);
    Duration::from_millis(2 * options.heartbeat_ms + world::mint().as_u64_pair().1 % range)
}

/// How long a server still waits when it can win and somebody who asked cannot. There may be several of them.
fn soon(options: &Options) -> Duration {
    Duration::from_millis(world::mint().as_u64_pair().1 % options.heartbeat_ms.max(1))
}

/// Whether a majority would vote for this server now. Whoever does not know the question is asked for its vote itself.
async fn would_win(inner: &Inner, voters: &Voters) -> bool {
    voters.grant(&inner.peers, Method::PreVote, last_log_id(inner)).await != Verdict::Refused
}

/// Whether this server would vote for one whose log ends there.
pub(crate) fn would_vote(inner: &Inner, theirs: Option<LogId>) -> bool {
    let leads = is_leader(&inner.core) && inner.contact.elapsed() <= inner.patience.lease;
    !leads && inner.patience.is_over() && theirs >= last_log_id(inner)
}

fn last_log_id(inner: &Inner) -> Option<LogId> {
    inner.wal.bounds().1.map(log_id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_leader_is_waited_for_and_one_that_was_voted_out_is_not() {
        let patience = Patience::new(&Options::default());
        assert!(patience.is_over(), "nothing is known of a leader");
        let (old, new) = (Vote::new_committed(1, 7), Vote::new_committed(2, 8));
        patience.heard(&old, Some(Vote::new(2, 8)));
        assert!(patience.is_over(), "it was voted out");
        patience.heard(&new, Some(Vote::new(2, 8)));
        patience.voted();
        tokio::time::advance(patience.lease - Duration::from_millis(1)).await;
        assert!(!patience.is_over(), "a vote does not shorten a lease");
        tokio::time::advance(Duration::from_millis(1)).await;
        assert!(patience.is_over());
    }
}

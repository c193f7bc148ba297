//! What this server has measured about its peers, and the timers that follow from it.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::options::Options;

/// How many round trips are remembered for each peer.
const SAMPLES: usize = 16;
/// A longer round trip stretches the timers no further.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(750);
/// A lease grows by this many round trips, which TCP needs to repair two losses of one packet.
const LEASE_ROUND_TRIPS: u32 = 6;
/// The limit of a call grows by this many: it may have to connect, and may lose a packet.
const CALL_ROUND_TRIPS: u32 = 4;
/// A peer is out of contact after this many leases without an answer.
const CONTACT_LEASES: u32 = 4;
/// A peer's probes may pause for this long, in which it replaces a dead connection. A node may be silent for longer.
const PROBE_PAUSE_MAX: Duration = Duration::from_secs(7);

pub(crate) struct Links {
    /// The lease on a link without delay.
    lease: Duration,
    by_peer: Mutex<BTreeMap<u64, Link>>,
}

#[derive(Default)]
struct Link {
    round_trips: VecDeque<Duration>,
    /// The second longest of them. One stall, as from a short cut, does not slow down a failover.
    slow: Duration,
    events: Events,
}

/// When a peer last did these things.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Events {
    /// It accepted this server's vote.
    pub(crate) confirmed: Option<Instant>,
    /// It had another vote.
    pub(crate) refused: Option<Instant>,
    /// Its own probe arrived here.
    pub(crate) probed: Option<Instant>,
    /// It asked for a pre-vote.
    pub(crate) canvassed: Option<Instant>,
    /// It was ready for entries or a snapshot that were still on their way.
    pub(crate) receiving: Option<Instant>,
    /// It could not write a part of a snapshot.
    pub(crate) failed_to_store: Option<Instant>,
}

impl Links {
    pub(crate) fn new(options: &Options) -> Links {
        Links { lease: Duration::from_millis(options.election_max_ms), by_peer: Mutex::default() }
    }

    pub(crate) fn measured(&self, peer: u64, round_trip: Duration) {
        let mut by_peer = self.by_peer.lock();
        let link = by_peer.entry(peer).or_default();
        link.round_trips.truncate(SAMPLES - 1);
        link.round_trips.push_front(round_trip);
        link.slow = link.nth_longest(1).min(ROUND_TRIP_MAX);
    }

    pub(crate) fn note(&self, peer: u64, event: impl FnOnce(&mut Events) -> &mut Option<Instant>) {
        *event(&mut self.by_peer.lock().entry(peer).or_default().events) = Some(Instant::now());
    }

    pub(crate) fn events(&self, peer: u64) -> Events {
        self.by_peer.lock().get(&peer).map(|link| link.events).unwrap_or_default()
    }

    /// Forgets the peers that are no members any more.
    pub(crate) fn retain(&self, is_member: impl Fn(u64) -> bool) {
        self.by_peer.lock().retain(|peer, _| is_member(*peer));
    }

    /// The median round trip; zero before the first.
    pub(crate) fn usual_round_trip(&self, peer: u64) -> Duration {
        self.by_peer
            .lock()
            .get(&peer)
            .map_or(Duration::ZERO, |link| link.nth_longest(link.round_trips.len() / 2))
    }

    /// How long a follower waits for `leader`.
    pub(crate) fn lease(&self, leader: u64) -> Duration {
        self.lease
            + self.by_peer.lock().get(&leader).map_or(Duration::ZERO, |link| link.slow) * LEASE_ROUND_TRIPS
    }

    /// Whether something that `peer` did at that time still counts.
    pub(crate) fn is_recent(&self, peer: u64, at: Option<Instant>) -> bool {
        at.is_some_and(|at| at.elapsed() < self.lease(peer) * CONTACT_LEASES)
    }

    pub(crate) fn answers(&self, peer: u64) -> bool {
        let events = self.events(peer);
        self.is_recent(peer, events.confirmed.max(events.refused))
    }

    /// Whether `peer` can call this server, as far as its probes have shown `since` then. One that has asked for a
    /// pre-vote after its last probe can.
    pub(crate) fn is_reached_by(&self, peer: u64, since: Instant) -> bool {
        let Events { probed, canvassed, .. } = self.events(peer);
        let last = probed.filter(|_| probed > canvassed).map(|at| at.max(since));
        last.is_none_or(|at| at.elapsed() < PROBE_PAUSE_MAX) || self.is_recent(peer, last)
    }

    /// The round trip to the farthest peer.
    pub(crate) fn slowest(&self) -> Duration {
        self.by_peer.lock().values().map(|link| link.slow).max().unwrap_or_default()
    }

    /// The limit for a small call that has `on_a_lan` without delay.
    pub(crate) fn stretched(&self, on_a_lan: Duration) -> Duration {
        on_a_lan + self.slowest() * CALL_ROUND_TRIPS
    }
}

impl Link {
    /// The shortest if there are too few.
    fn nth_longest(&self, rank: usize) -> Duration {
        let mut sorted = Vec::from(self.round_trips.clone());
        sorted.sort_unstable();
        sorted.get(sorted.len().saturating_sub(rank + 1)).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_follow_lasting_delay_and_ignore_one_stall() {
        let (links, ms) = (Links::new(&Options::default()), Duration::from_millis);
        for round_trip in [0, 0, 3_000, 0] {
            links.measured(1, ms(round_trip));
            links.measured(2, ms(300));
        }
        assert_eq!([1, 2, 3].map(|peer| links.lease(peer)), [600, 2_400, 600].map(ms));
        assert_eq!(links.stretched(ms(200)), ms(1_400));
        (0..SAMPLES).for_each(|_| links.measured(2, ms(1)));
        assert_eq!((links.lease(2), links.usual_round_trip(2)), (ms(606), ms(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_peer_whose_calls_have_ceased_does_not_reach_this_server() {
        let (links, began) = (Links::new(&Options::default()), Instant::now());
        let reached = |since| [1, 2, 3].map(|peer| links.is_reached_by(peer, since));
        links.note(1, |events| &mut events.probed);
        links.note(2, |events| &mut events.probed);
        tokio::time::advance(PROBE_PAUSE_MAX / 2).await;
        assert_eq!(reached(began), [true; 3]);
        links.note(2, |events| &mut events.canvassed);
        tokio::time::advance(PROBE_PAUSE_MAX).await;
        assert_eq!(reached(began), [false, true, true]);
        assert_eq!(reached(Instant::now()), [true; 3], "this server has only begun to listen");
    }
}

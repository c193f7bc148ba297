//! The simulated network. Each server has a link with a rate, a queue, a delay and loss. Beyond what TCP would allow,
//! messages are reordered and duplicated. Connections are reset or die in silence, and links are cut in one direction.

mod carrier;
mod connection;
mod link;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use raft::simulation::Draws;
use tokio::time::Instant;

pub(crate) use self::carrier::carrier;
pub(crate) use self::connection::Direction;
pub(crate) use self::link::Link;
use self::link::{Passage, SEGMENT, Uplink};
use crate::world::SERVERS_MAX;

/// The links between servers.
pub(crate) struct Network {
    links: Mutex<Links>,
}

struct Links {
    draws: Draws,
    uplinks: [Uplink; SERVERS_MAX],
    /// The connections of a server that were opened before this time carry nothing.
    forgotten: BTreeMap<usize, Instant>,
    /// Bytes sent to each server, without those that TCP sends again.
    sent_to: [u64; SERVERS_MAX],
    cut: BTreeSet<(usize, usize)>,
    /// Incremented whenever the set of cut links changes.
    changes: u64,
    /// Lost messages per thousand.
    lost: u64,
    /// Duplicated messages per thousand.
    twice: u64,
    /// Maximum delay.
    slowest_ms: u64,
    counts: NetworkCounts,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct NetworkCounts {
    pub(crate) sent: u64,
    pub(crate) lost: u64,
    pub(crate) twice: u64,
    pub(crate) cut: u64,
    pub(crate) packets_lost: u64,
}

/// The delivery of one message.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Transmission {
    pub(crate) delay_ms: u64,
    pub(crate) lost: bool,
    /// Delay of the duplicate, if any.
    pub(crate) again_ms: Option<u64>,
}

impl Network {
    pub(crate) fn new(seed: u64) -> Network {
        let links = Links {
            draws: Draws::new(seed),
            uplinks: [Link::LAN; SERVERS_MAX].map(Uplink::new),
            forgotten: BTreeMap::new(),
            sent_to: [0; SERVERS_MAX],
            cut: BTreeSet::new(),
            changes: 0,
            lost: 0,
            twice: 0,
            slowest_ms: 3,
            counts: NetworkCounts::default(),
        };
        Network { links: Mutex::new(links) }
    }

    /// Sets the loss rate, duplication rate and maximum delay.
    pub(crate) fn set(&self, lost: u64, twice: u64, slowest_ms: u64) {
        let mut links = self.links.lock();
        (links.lost, links.twice, links.slowest_ms) = (lost, twice, slowest_ms);
    }

    /// Gives every server this link.
    pub(crate) fn set_links(&self, link: Link) {
        (0..SERVERS_MAX).for_each(|server| self.set_link(server, link));
    }

    pub(crate) fn set_link(&self, server: usize, link: Link) {
        self.links.lock().uplinks[server].link = link;
    }

    /// The one-way delay between two servers: that of the farther one.
    pub(crate) fn delay(&self, from: usize, to: usize) -> Duration {
        let uplinks = &self.links.lock().uplinks;
        uplinks[from].link.delay.max(uplinks[to].link.delay)
    }

    /// Lets a server's connections die in silence, as when a firewall forgets them. New ones work.
    pub(crate) fn forget_connections(&self, server: usize) {
        self.links.lock().forgotten.insert(server, Instant::now());
    }

    /// Sends packets of a connection that was `opened` at that time.
    fn pass(&self, (from, to, opened): (usize, usize, Instant), bytes: u64) -> Passage {
        let links = &mut *self.links.lock();
        let passage = links.uplinks[from].send(bytes, &mut links.draws);
        let is_forgotten = |server| links.forgotten.get(&server).is_some_and(|at| opened < *at);
        if links.cut.contains(&(from, to)) || is_forgotten(from) || is_forgotten(to) {
            return Passage { lost: bytes.div_ceil(SEGMENT), ..passage };
        }
        links.counts.packets_lost += passage.lost;
        passage
    }

    /// The bytes that the other servers have sent to this one so far.
    pub(crate) fn sent_to(&self, server: usize) -> u64 {
        self.links.lock().sent_to[server]
    }

    /// Cuts one direction.
    pub(crate) fn cut(&self, from: usize, to: usize) {
        let mut links = self.links.lock();
        links.changes += 1;
        links.cut.insert((from, to));
    }

    /// Restores all links.
    pub(crate) fn heal(&self) {
        let mut links = self.links.lock();
        links.changes += 1;
        links.cut.clear();
    }

    pub(crate) fn is_cut(&self, from: usize, to: usize) -> bool {
        self.links.lock().cut.contains(&(from, to))
    }

    /// The change counter if `server` is fully isolated, otherwise `None`. Two equal results prove that it stayed
    /// isolated in between.
    pub(crate) fn isolated_since(&self, server: usize, servers: usize) -> Option<u64> {
        let links = self.links.lock();
        let mut others = (0..servers).filter(|other| *other != server);
        let alone =
            others.all(|other| links.cut.contains(&(server, other)) && links.cut.contains(&(other, server)));
        alone.then_some(links.changes)
    }

    /// Draws the delay, loss and duplication of a message.
    pub(crate) fn cross(&self, from: usize, to: usize) -> Transmission {
        let distance_ms = u64::try_from(self.delay(from, to).as_millis()).unwrap_or(0);
        let links = &mut *self.links.lock();
        links.counts.sent += 1;
        let delay_ms = distance_ms + 1 + links.draws.below(links.slowest_ms);
        let unlucky = links.draws.below(1_000) < links.lost;
        let twice = links.draws.below(1_000) < links.twice;
        let again_ms = twice.then(|| 1 + links.draws.below(links.slowest_ms * 8));
        let cut = links.cut.contains(&(from, to));
        links.counts.lost += u64::from(unlucky);
        links.counts.cut += u64::from(cut);
        links.counts.twice += u64::from(twice);
        Transmission { delay_ms, lost: unlucky || cut, again_ms }
    }

    pub(crate) fn counts(&self) -> NetworkCounts {
        self.links.lock().counts
    }
}

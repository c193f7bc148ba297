//! The simulated network. Messages are delayed independently and so reordered. Some are lost or duplicated, and links
//! can be cut in one direction.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use raft::simulation::Draws;

/// The links between servers.
pub(crate) struct Network {
    links: Mutex<Links>,
}

struct Links {
    draws: Draws,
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
        let mut links = self.links.lock();
        let links = &mut *links;
        links.counts.sent += 1;
        let delay_ms = 1 + links.draws.below(links.slowest_ms);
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

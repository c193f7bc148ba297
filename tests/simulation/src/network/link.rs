//! A server's link to the others: a rate, a queue in front of it, a delay and loss.

use std::fmt;
use std::time::Duration;

use raft::simulation::Draws;
use tokio::time::Instant;

/// The payload of one TCP segment, bytes.
pub(super) const SEGMENT: u64 = 1_448;
/// What a packet takes on the wire beside its payload, bytes.
const HEADERS: u64 = 66;

/// The properties of a link. All that a server sends shares its rate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Link {
    pub(crate) mbit: u64,
    /// One way.
    pub(crate) delay: Duration,
    /// A packet that would wait longer for its turn is dropped.
    pub(crate) queue: Duration,
    /// Packets lost per thousand.
    pub(crate) loss: u64,
}

impl Link {
    pub(crate) const LAN: Link =
        Link { mbit: 1_000, delay: Duration::ZERO, queue: Duration::from_millis(20), loss: 0 };

    /// A link within the range of `SlowIsNotDead`, often at one of its ends.
    pub(crate) fn draw(draws: &mut Draws) -> Link {
        let mut one_of =
            |values: &[u64]| values[usize::try_from(draws.below(values.len() as u64)).unwrap_or(0)];
        Link {
            mbit: one_of(&[5, 5, 10, 30, 100, 1_000]),
            delay: Duration::from_millis(one_of(&[0, 0, 4, 40, 110, 200, 300, 300]) / 2),
            queue: Duration::from_millis(one_of(&[20, 100, 300])),
            loss: one_of(&[0, 0, 0, 1, 10, 50]),
        }
    }

    /// Roughly what one TCP connection carries, by the formula of Mathis and others.
    pub(crate) fn bytes_per_second(self) -> u64 {
        let round_trip_ms = u64::try_from(2 * self.delay.as_millis()).unwrap_or(0) + 20;
        let window = 1_500_u64.checked_div(self.loss).map_or(2_000, u64::isqrt);
        (self.mbit * 125_000).min(window * SEGMENT * 1_000 / round_trip_ms)
    }

    fn time_for(self, bytes: u64) -> Duration {
        Duration::from_nanos(bytes * 8_000 / self.mbit)
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Link { mbit, delay, queue, loss } = self;
        write!(f, "{mbit} Mbit/s, {:?} round trip, a queue of {queue:?}, {loss} of 1000 lost", *delay * 2)
    }
}

/// A link and the packets that wait for it.
pub(super) struct Uplink {
    pub(super) link: Link,
    /// When the queue is empty.
    free_at: Instant,
}

/// What became of packets that were sent together.
pub(super) struct Passage {
    /// How long the last one waits for the link and takes on it.
    pub(super) wait: Duration,
    pub(super) lost: u64,
}

impl Uplink {
    pub(super) fn new(link: Link) -> Uplink {
        Uplink { link, free_at: Instant::now() }
    }

    /// Queues `bytes` in as few packets as hold them.
    pub(super) fn send(&mut self, mut bytes: u64, draws: &mut Draws) -> Passage {
        let (now, mut lost) = (Instant::now(), 0);
        let mut wait = self.free_at.saturating_duration_since(now);
        while bytes > 0 {
            let payload = bytes.min(SEGMENT);
            bytes -= payload;
            if wait > self.link.queue {
                lost += 1;
                continue;
            }
            wait += self.link.time_for(payload + HEADERS);
            lost += u64::from(self.link.loss > 0 && draws.below(1_000) < self.link.loss);
        }
        self.free_at = now + wait;
        Passage { wait, lost }
    }
}

//! One direction of a TCP connection: bytes arrive in order, and a loss delays all that follow it.
//!
//! The sender's window grows until a packet is lost, as Reno's does, so a transfer fills the queue of its link. Whether
//! a stall ends the connection is decided by the servers' own [`Patience`].

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};
use transport::{Lane, Patience};

use super::Network;
use super::link::SEGMENT;

/// Linux's first and largest window, in segments.
const FIRST_WINDOW: u64 = 10;
const WINDOW_MAX: u64 = 3_000;
/// Linux waits this much longer than a round trip before it sends a lone packet again.
const TIMEOUT_MIN: Duration = Duration::from_millis(200);

/// The connection has been silent for too long.
pub(crate) struct Dead;

pub(crate) struct Direction {
    from: usize,
    to: usize,
    opened: Instant,
    patience: Patience,
    /// Bytes that may be on their way.
    window: u64,
    /// Below this, the window doubles with each round trip.
    threshold: u64,
    /// Losses before this time belong to the one that has already halved the window.
    recovering_until: Instant,
    /// When all that was sent has left the link.
    passed_at: Instant,
}

impl Direction {
    pub(crate) fn new(network: &Network, from: usize, to: usize) -> Direction {
        let (now, patience) = (Instant::now(), Patience::new(Lane::Liveness, 2 * network.delay(from, to)));
        let (window, threshold) = (FIRST_WINDOW * SEGMENT, WINDOW_MAX * SEGMENT);
        Direction {
            from,
            to,
            opened: now,
            patience,
            window,
            threshold,
            recovering_until: now,
            passed_at: now,
        }
    }

    /// Returns once the next message may be sent, with the time at which this one has left the link.
    pub(crate) async fn send(&mut self, network: &Network, mut bytes: u64) -> Result<Instant, Dead> {
        while bytes > 0 {
            let part = bytes.min((self.window / 4).max(SEGMENT));
            bytes -= part;
            network.links.lock().sent_to[self.to] += part;
            let round_trip = self.send_part(network, part, bytes > 0).await?;
            if bytes > 0 || part >= SEGMENT {
                sleep(round_trip.mul_f64(part as f64 / self.window as f64)).await;
            }
        }
        Ok(self.passed_at)
    }

    /// Returns the round trip that the part has met.
    async fn send_part(
        &mut self,
        network: &Network,
        part: u64,
        more_follows: bool,
    ) -> Result<Duration, Dead> {
        let (began, way) = (Instant::now(), (self.from, self.to, self.opened));
        let first = network.pass(way, part);
        let round_trip = 2 * network.delay(self.from, self.to) + first.wait;
        self.passed_at = self.passed_at.max(began + first.wait);
        if first.lost == 0 {
            let growth = if self.window < self.threshold { part } else { part * SEGMENT / self.window };
            // A sender with little to send does not learn that the link takes more.
            self.window = (self.window + growth * u64::from(more_follows)).min(WINDOW_MAX * SEGMENT);
            return Ok(round_trip);
        }
        if began >= self.recovering_until {
            self.threshold = (self.window / 2).max(2 * SEGMENT);
            (self.window, self.recovering_until) = (self.threshold, began + round_trip);
        }
        // Later packets reveal a loss within a round trip. Otherwise the sender waits for its timer.
        let again = (first.lost * SEGMENT).min(part);
        if more_follows && network.pass(way, again).lost < first.lost {
            self.passed_at = self.passed_at.max(began + first.wait + round_trip);
            return Ok(round_trip);
        }
        let mut timeout = round_trip + TIMEOUT_MIN;
        loop {
            let limit = began + self.patience.limit();
            sleep_until(limit.min(Instant::now() + timeout)).await;
            if Instant::now() >= limit {
                return Err(Dead);
            }
            let retry = network.pass(way, again.min(SEGMENT));
            if retry.lost == 0 {
                self.patience.heard_after(Lane::Liveness.interval() + began.elapsed());
                self.passed_at = Instant::now() + retry.wait;
                return Ok(round_trip);
            }
            timeout *= 2;
        }
    }
}

//! Decides when a connection is dead: only silence ends it, never the length of a transfer.
//!
//! The limit grows with the delays that the connection has shown, because a link that loses packets stalls for several
//! round trips now and then.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep};

use crate::Lane;

/// A delay adds this many times its length to the limit. TCP doubles its wait for each repeated loss.
const STRETCH: u32 = 6;
/// A delay is forgotten after this many times its length.
const MEMORY: u32 = 50;
/// A timer that fires this late shows that this process did not run, and so could not hear.
const PAUSED: Duration = Duration::from_secs(1);

/// How long a peer may be silent.
#[derive(Debug, Clone, Copy)]
pub struct Patience {
    lane: Lane,
    /// The longest recent delay of the peer.
    delay: Duration,
}

impl Patience {
    /// `round_trip` is the time that connecting took, or zero.
    pub fn new(lane: Lane, round_trip: Duration) -> Patience {
        Patience { lane, delay: round_trip.min(lane.silence() / 2) }
    }

    /// Notes that the peer was heard after `gap`.
    pub fn heard_after(&mut self, gap: Duration) {
        let late = gap.saturating_sub(self.lane.interval()).min(self.lane.silence() / 2);
        self.delay = self.delay.saturating_sub(gap / MEMORY).max(late);
    }

    /// The silence after which the connection is dead.
    pub fn limit(&self) -> Duration {
        self.lane.silence_max().min(self.lane.silence() + self.delay * STRETCH)
    }
}

/// Watches one connection.
pub struct Silence {
    patience: Patience,
    heard_at: Instant,
    timer: Pin<Box<Sleep>>,
}

impl Silence {
    pub fn new(patience: Patience) -> Silence {
        Silence { patience, heard_at: Instant::now(), timer: Box::pin(sleep(patience.limit())) }
    }

    /// Notes a sign of the peer: it has sent bytes, or taken some that had to wait.
    pub fn heard(&mut self) {
        let now = Instant::now();
        self.patience.heard_after(now - std::mem::replace(&mut self.heard_at, now));
    }

    /// Ready with the reason once the peer has been silent for too long.
    pub fn poll_exceeded(&mut self, context: &mut Context<'_>) -> Poll<io::Error> {
        loop {
            ready!(self.timer.as_mut().poll(context));
            let (now, limit) = (Instant::now(), self.patience.limit());
            if now - self.timer.deadline() > PAUSED {
                self.heard_at = now;
            } else if now >= self.heard_at + limit {
                let why = format!("the peer has been silent for {:.0} s", limit.as_secs_f64());
                return Poll::Ready(io::Error::new(io::ErrorKind::TimedOut, why));
            }
            self.timer.as_mut().reset(self.heard_at + limit);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn the_limit_grows_with_delays_and_shrinks_again() {
        let mut patience = Patience::new(Lane::Liveness, Duration::ZERO);
        patience.heard_after(SECOND);
        assert_eq!(patience.limit(), 4 * SECOND);
        patience.heard_after(SECOND * 3 / 2);
        assert_eq!(patience.limit(), 7 * SECOND);
        patience.heard_after(6 * SECOND);
        assert_eq!(patience.limit(), 16 * SECOND);
        (0..100).for_each(|_| patience.heard_after(SECOND));
        assert_eq!(patience.limit(), 4 * SECOND);
    }

    #[test]
    fn a_session_is_left_before_its_node_is_down() {
        let mut patience = Patience::new(Lane::Session, Duration::ZERO);
        patience.heard_after(3 * SECOND);
        assert_eq!(patience.limit(), 6 * SECOND);
    }

    #[tokio::test(start_paused = true)]
    async fn silence_counts_from_the_last_sign_and_not_while_this_process_is_paused() {
        let (mut silence, start) =
            (Silence::new(Patience::new(Lane::Liveness, Duration::ZERO)), Instant::now());
        tokio::time::advance(SECOND).await;
        silence.heard();
        poll_fn(|context| silence.poll_exceeded(context)).await;
        assert_eq!(start.elapsed().as_secs(), 5);

        let (mut silence, start) =
            (Silence::new(Patience::new(Lane::Liveness, Duration::ZERO)), Instant::now());
        tokio::time::advance(60 * SECOND).await;
        poll_fn(|context| silence.poll_exceeded(context)).await;
        assert_eq!(start.elapsed().as_secs(), 64);
    }
}

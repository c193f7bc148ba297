//! Joins a task's connection to a peer's, so that each ends as a direct one would. See `docs/internals/mesh.md`.

mod scratch;
mod side;

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep};

use crate::refusal::Refusal;
use crate::report::Pair;
use crate::room::{Holder, Slot};
use crate::tls::Secured;
use crate::{Proxy, tcp_state};
use scratch::OPEN;
pub(crate) use scratch::with_scratch;
use side::Side;

/// How often a connection that is not at rest is checked.
const PAUSE: Duration = Duration::from_secs(1);
/// The first pause after a side is lost. No event tells when the last bytes have been acknowledged.
const PAUSE_MIN: Duration = Duration::from_millis(2);
/// A reset waits this long for a reader who does not take the bytes before it.
const LAST_BYTES: Duration = Duration::from_secs(2);

/// Runs until the connection has ended, or new settings forbid it.
pub(crate) async fn both_ways(
    proxy: &Proxy,
    mut peer: Secured,
    mut task: TcpStream,
    pair: &Pair,
    slot: Slot<'_>,
) {
    let forbidden = proxy.until(|now| {
        let is_denied = matches!(slot.holder, Holder::Service(_))
            && !now.settings.callers.allow_holder(&peer.service, &peer.namespace);
        is_denied.then_some(Refusal::Denied).or((now.tls.era != peer.era).then_some(Refusal::Distrusted))
    });
    let sides = [
        Side::new(&mut task, &pair.sent, false),
        Side::new(&mut *peer.stream, &pair.received, !peer.is_drover),
    ];
    for side in &sides {
        tcp_state::probe_when_idle(side.socket(), proxy.silence);
        tcp_state::reset_on_close(side.socket(), true);
    }
    let mut link = Link {
        sides,
        silence: proxy.silence,
        timer: pin!(sleep(PAUSE)),
        is_resting: false,
        lost_at: None,
        stuck_since: None,
    };
    pair.opened.fetch_add(1, Relaxed);
    OPEN.set(OPEN.get() + 1);
    tokio::select! {
        biased;
        refusal = forbidden => {
            proxy.report.refusal(pair, refusal, "an open connection was closed");
            link.reset();
        }
        () = slot.evicted() => {
            proxy.report.refusal(pair, Refusal::Full, "an open connection was closed for another client");
            link.reset();
        }
        () = poll_fn(|context| link.poll(context)) => {}
    }
    OPEN.set(OPEN.get() - 1);
    pair.closed.fetch_add(1, Relaxed);
}

struct Link<'a> {
    sides: [Side<'a>; 2],
    silence: Duration,
    timer: Pin<&'a mut Sleep>,
    /// The timer is off, so that an idle connection costs nothing.
    is_resting: bool,
    lost_at: Option<Instant>,
    /// Since when the last bytes of a failed connection have not moved.
    stuck_since: Option<Instant>,
}

impl Link<'_> {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if std::mem::take(&mut self.is_resting) {
            self.timer.as_mut().reset(Instant::now() + PAUSE);
        }
        loop {
            let [task, peer] = &mut self.sides;
            task.pass_on(context, peer);
            peer.pass_on(context, task);
            if self.is_over() {
                if self.sides.iter().any(Side::has_failed) {
                    self.reset();
                }
                return Poll::Ready(());
            }
            if self.lost_at.is_none() && self.sides.iter().any(Side::is_lost) {
                self.timer.as_mut().reset(*self.lost_at.insert(Instant::now()) + PAUSE_MIN);
            }
            std::task::ready!(self.timer.as_mut().poll(context));
            self.check();
            if self.is_resting {
                return Poll::Pending;
            }
        }
    }

    fn is_over(&self) -> bool {
        let [task, peer] = &self.sides;
        let (lost, other) = match (task.is_lost(), peer.is_lost()) {
            (false, false) => return task.has_ended() && peer.has_ended(),
            (true, true) => return true,
            (true, false) => (task, peer),
            (false, true) => (peer, task),
        };
        (lost.has_ended() && !tcp_state::is_sending(other.socket()))
            || self.stuck_since.is_some_and(|since| since.elapsed() >= LAST_BYTES)
    }

    fn check(&mut self) {
        let now = Instant::now();
        let moves = self.sides.each_mut().map(|side| side.check(self.silence)).contains(&true);
        let is_stuck = !moves && self.sides.iter().any(Side::has_failed);
        self.stuck_since = is_stuck.then(|| self.stuck_since.unwrap_or(now));
        self.is_resting = self.sides.iter().all(Side::is_at_rest);
        if !self.is_resting {
            let pause = self.lost_at.map_or(PAUSE, |since| (now - since).clamp(PAUSE_MIN, PAUSE));
            self.timer.as_mut().reset(now + pause);
        }
    }

    fn reset(&self) {
        self.sides.iter().for_each(|side| tcp_state::reset_on_close(side.socket(), true));
    }
}

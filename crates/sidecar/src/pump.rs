//! Moves bytes between a task and a peer. It reads only when all earlier bytes are written, and passes on a half-close.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

use crate::report::Pair;
use crate::wire::Wire;

/// The bytes of one read. A connection whose reader stops keeps that many.
const LARGE: usize = 64 << 10;
/// The same while more than [`FEW`] connections are open.
const SMALL: usize = 8 << 10;
const FEW: usize = 32;
/// After so many reads, the other connections get their turn.
const STEPS: usize = 4;

thread_local! {
    static SCRATCH: RefCell<Vec<Box<[u8]>>> = const { RefCell::new(Vec::new()) };
    static OPEN: Cell<usize> = const { Cell::new(0) };
}

/// Lends a buffer that all connections share.
pub(crate) fn with_scratch<T>(work: impl FnOnce(&mut ReadBuf<'_>) -> T) -> T {
    let mut buffer = SCRATCH.with_borrow_mut(Vec::pop).unwrap_or_else(|| vec![0; LARGE].into());
    let result = work(&mut ReadBuf::new(&mut buffer[..if OPEN.get() > FEW { SMALL } else { LARGE }]));
    SCRATCH.with_borrow_mut(|spare| spare.push(buffer));
    result
}

/// Runs until both directions have ended, or `cut` is ready. Returns true in that case.
pub(crate) async fn both_ways(
    peer: &mut TlsStream<Wire>,
    mut task: TcpStream,
    pair: &Pair,
    cut: impl Future<Output = ()>,
) -> bool {
    let (mut to_peer, mut to_task, mut cut, mut is_cut) =
        (OneWay::default(), OneWay::default(), pin!(cut), false);
    pair.opened.fetch_add(1, Relaxed);
    OPEN.set(OPEN.get() + 1);
    poll_fn(|context| {
        is_cut = cut.as_mut().poll(context).is_ready();
        if is_cut {
            return Poll::Ready(());
        }
        let sent = to_peer.poll(context, &mut task, peer, &pair.sent).is_ready();
        let received = to_task.poll(context, peer, &mut task, &pair.received).is_ready();
        // A side that was reset takes no more either.
        let has_ended = (sent && (received || to_peer.is_broken)) || (received && to_task.is_broken);
        if has_ended { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    OPEN.set(OPEN.get() - 1);
    pair.closed.fetch_add(1, Relaxed);
    for socket in [&task, &peer.get_ref().0.socket].into_iter().filter(|_| is_cut) {
        // A reset also discards what the kernel has yet to send. Without it, the connection still closes.
        let _ = SockRef::from(socket).set_linger(Some(Duration::ZERO));
    }
    is_cut
}

#[derive(Default)]
struct OneWay {
    unwritten: Bytes,
    has_read_all: bool,
    is_broken: bool,
    has_ended: bool,
}

impl OneWay {
    /// A failed write ends only this direction, because the last answer may still be on its way in the other.
    fn poll(
        &mut self,
        context: &mut Context<'_>,
        from: &mut (impl AsyncRead + Unpin),
        to: &mut (impl AsyncWrite + Unpin),
        count: &AtomicU64,
    ) -> Poll<()> {
        for _ in 0..STEPS {
            if self.has_ended {
                return Poll::Ready(());
            }
            self.has_ended = ready!(self.step(context, Pin::new(from), Pin::new(to), count)).unwrap_or(true);
        }
        context.waker().wake_by_ref();
        Poll::Pending
    }

    /// True at the end.
    fn step(
        &mut self,
        context: &mut Context<'_>,
        mut from: Pin<&mut impl AsyncRead>,
        mut to: Pin<&mut impl AsyncWrite>,
        count: &AtomicU64,
    ) -> Poll<io::Result<bool>> {
        while !self.unwritten.is_empty() {
            let written = ready!(to.as_mut().poll_write(context, &self.unwritten))?;
            self.unwritten.advance(written);
        }
        self.unwritten = Bytes::new();
        ready!(to.as_mut().poll_flush(context))?;
        if self.has_read_all {
            return to.poll_shutdown(context).map_ok(|()| true);
        }
        with_scratch(|read| {
            while read.remaining() > 0 && !self.has_read_all {
                let before = read.remaining();
                match from.as_mut().poll_read(context, read) {
                    Poll::Pending if read.filled().is_empty() => return Poll::Pending,
                    Poll::Pending => break,
                    // Many clients end TLS without its closing message.
                    Poll::Ready(result) => {
                        self.is_broken = result.is_err_and(|error| error.kind() != ErrorKind::UnexpectedEof)
                    }
                }
                self.has_read_all = read.remaining() == before;
            }
            count.fetch_add(read.filled().len() as u64, Relaxed);
            let written =
                if let Poll::Ready(written) = to.poll_write(context, read.filled()) { written? } else { 0 };
            self.unwritten = Bytes::copy_from_slice(&read.filled()[written..]);
            Poll::Ready(Ok(false))
        })
    }
}

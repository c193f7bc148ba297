//! One side of a connection, and the bytes that it sends. It is read only when all its earlier bytes are written.

use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

use super::with_scratch;
use crate::tcp_state;
use crate::wire::Wire;

/// After so many reads, the other connections get their turn.
const STEPS: usize = 4;

pub(super) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {
    fn socket(&self) -> &TcpStream;
}

impl Stream for TcpStream {
    fn socket(&self) -> &TcpStream {
        self
    }
}

impl Stream for TlsStream<Wire> {
    fn socket(&self) -> &TcpStream {
        &self.get_ref().0.socket
    }
}

/// Why a side takes no more bytes.
#[derive(Clone, Copy, PartialEq)]
enum Loss {
    /// It had ended its stream in order before.
    Closed,
    /// Its stream is incomplete.
    Broken,
}

/// What the proxy does with the bytes that a side sends.
#[derive(Clone, Copy, PartialEq)]
enum Flow {
    Reading,
    Writing,
    /// It passes on the end of the stream.
    Ending,
    Ended,
    /// The other side was lost before it had them all.
    Refused,
}

pub(super) struct Side<'a> {
    stream: &'a mut dyn Stream,
    read_bytes: &'a AtomicU64,
    /// Many programs end TLS without its closing message. Drover's proxy never does.
    may_end_unannounced: bool,
    unwritten: Bytes,
    has_read_all: bool,
    flow: Flow,
    loss: Option<Loss>,
    /// Bytes were read since [`Side::check`].
    has_moved: bool,
}

impl<'a> Side<'a> {
    pub(super) fn new(
        stream: &'a mut dyn Stream,
        read_bytes: &'a AtomicU64,
        may_end_unannounced: bool,
    ) -> Self {
        Side {
            stream,
            read_bytes,
            may_end_unannounced,
            unwritten: Bytes::new(),
            has_read_all: false,
            flow: Flow::Reading,
            loss: None,
            has_moved: false,
        }
    }

    pub(super) fn socket(&self) -> &TcpStream {
        self.stream.socket()
    }

    pub(super) fn is_lost(&self) -> bool {
        self.loss.is_some()
    }

    /// True when nothing more of its stream will be written.
    pub(super) fn has_ended(&self) -> bool {
        matches!(self.flow, Flow::Ended | Flow::Refused)
    }

    /// True if a direct connection would have been reset by now.
    pub(super) fn has_failed(&self) -> bool {
        self.loss == Some(Loss::Broken) || self.flow == Flow::Refused
    }

    /// True if the waiting read will report any loss, so that no [`Side::check`] is needed.
    pub(super) fn is_at_rest(&self) -> bool {
        self.flow == Flow::Reading && !self.is_lost() && !tcp_state::is_sending(self.socket())
    }

    /// Looks for a loss that no read or write reports. Returns true if a lost side's last bytes are still moving.
    pub(super) fn check(&mut self, silence: Duration) -> bool {
        if let Ok(Some(error)) = self.socket().take_error() {
            // A passing error, such as an unreachable host, leaves the socket connected.
            if self.socket().peer_addr().is_err() {
                self.lose(&error);
            }
        }
        if tcp_state::has_vanished(self.socket(), silence) {
            self.lose(&ErrorKind::TimedOut.into());
        }
        std::mem::take(&mut self.has_moved) && self.is_lost()
    }

    /// The kernel reports the cause only once, and after that a read looks like an orderly end.
    fn lose(&mut self, error: &io::Error) {
        let loss = match error.kind() {
            // A shutdown leaves the cause to the next call.
            ErrorKind::NotConnected => return,
            ErrorKind::BrokenPipe => Loss::Closed,
            _ => Loss::Broken,
        };
        self.loss.get_or_insert(loss);
    }

    /// A failed write ends only this direction, because the last response may still be on its way in the other.
    pub(super) fn pass_on(&mut self, context: &mut Context<'_>, to: &mut Side<'_>) {
        for _ in 0..STEPS {
            if self.has_ended() {
                return;
            }
            let Poll::Ready(result) = self.step(context, to) else { return };
            if let Err(error) = result {
                to.lose(&error);
                self.flow = if self.flow == Flow::Ending { Flow::Ended } else { Flow::Refused };
            }
        }
        context.waker().wake_by_ref();
    }

    /// An error is that of `to`.
    fn step(&mut self, context: &mut Context<'_>, to: &mut Side<'_>) -> Poll<io::Result<()>> {
        let mut sink = Pin::new(&mut *to.stream);
        while !self.unwritten.is_empty() {
            let written = ready!(sink.as_mut().poll_write(context, &self.unwritten))?;
            self.unwritten.advance(written);
        }
        self.unwritten = Bytes::new();
        ready!(sink.as_mut().poll_flush(context))?;
        if self.has_read_all {
            if self.loss != Some(Loss::Broken) {
                self.flow = Flow::Ending;
                ready!(sink.poll_shutdown(context))?;
                tcp_state::reset_on_close(to.socket(), false);
            }
            self.flow = Flow::Ended;
            return Poll::Ready(Ok(()));
        }
        self.flow = Flow::Reading;
        with_scratch(|read| {
            while read.remaining() > 0 && !self.has_read_all {
                let before = read.remaining();
                match Pin::new(&mut *self.stream).poll_read(context, read) {
                    Poll::Pending if read.filled().is_empty() => return Poll::Pending,
                    Poll::Pending => break,
                    Poll::Ready(Ok(())) => {}
                    Poll::Ready(Err(error))
                        if error.kind() == ErrorKind::UnexpectedEof && self.may_end_unannounced => {}
                    Poll::Ready(Err(_)) => self.loss = Some(Loss::Broken),
                }
                self.has_read_all = read.remaining() == before;
            }
            if !read.filled().is_empty() {
                (self.flow, self.has_moved) = (Flow::Writing, true);
                self.read_bytes.fetch_add(read.filled().len() as u64, Relaxed);
                let written = if let Poll::Ready(written) = sink.poll_write(context, read.filled()) {
                    written?
                } else {
                    0
                };
                self.unwritten = Bytes::copy_from_slice(&read.filled()[written..]);
            }
            Poll::Ready(Ok(()))
        })
    }
}

//! The socket below TLS. rustls reads 4 KiB at a time, so this reads ahead, and keeps no buffer while it is idle.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use crate::pump::with_scratch;

/// The bytes that a peer may send before it has proved its name.
const HANDSHAKE_BYTES: usize = 16 << 10;

pub(crate) struct Wire {
    pub(crate) socket: TcpStream,
    ahead: Bytes,
    /// `None` after the handshake.
    allowance: Option<usize>,
}

impl Wire {
    pub(crate) fn new(socket: TcpStream) -> Wire {
        Wire { socket, ahead: Bytes::new(), allowance: Some(HANDSHAKE_BYTES) }
    }

    pub(crate) fn trust(&mut self) {
        self.allowance = None;
    }
}

impl AsyncRead for Wire {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Wire { socket, ahead, allowance } = self.get_mut();
        if let Some(left) = allowance {
            if *left == 0 {
                return Poll::Ready(Err(io::Error::other("the handshake is too long")));
            }
            ready!(Pin::new(socket).poll_read(context, into))?;
            *left = left.saturating_sub(into.filled().len());
            return Poll::Ready(Ok(()));
        }
        if ahead.is_empty() {
            *ahead = ready!(with_scratch(|read| Pin::new(socket)
                .poll_read(context, read)
                .map_ok(|()| Bytes::copy_from_slice(read.filled()))))?;
        }
        let count = ahead.len().min(into.remaining());
        into.put_slice(&ahead[..count]);
        if count == ahead.len() {
            *ahead = Bytes::new()
        } else {
            ahead.advance(count)
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Wire {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}

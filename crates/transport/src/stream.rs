//! A connection with or without TLS. It fails when a reload brings settings that would have refused it.
//!
//! A connection for gRPC also fails when its peer falls silent.

use std::io::{self, IoSlice};
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::pin::Pin;
use std::task::{Context, Poll};

use rustls::pki_types::CertificateDer;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;
use tokio_util::sync::WaitForCancellationFutureOwned;

use crate::agent::Loaded;
use crate::{ConnectionSlot, Patience, Peer, Port, Role, Silence, Transport};

/// The kernel takes no more bytes while this many wait to be sent. A write that goes on then shows that the peer has
/// received some, and a small message does not wait behind megabytes.
#[cfg(target_os = "linux")]
const UNSENT_MAX: u32 = 32 << 10;

/// An open connection. With TLS, what is written is sure to be sent only after a flush.
pub struct Stream {
    socket: Socket,
    peer: Peer,
    port: Port,
    transport: Transport,
    reloaded: Pin<Box<WaitForCancellationFutureOwned>>,
    slot: Option<ConnectionSlot>,
    silence: Option<Box<Silence>>,
    /// The last write or flush had to wait.
    is_blocked: bool,
}

pub(crate) enum Socket {
    Plain(TcpStream),
    Tls(Box<TlsStream<TcpStream>>),
}

impl Stream {
    /// `loaded` holds the settings under which the connection was made.
    pub(crate) fn new(
        socket: Socket,
        ip: IpAddr,
        port: Port,
        transport: &Transport,
        loaded: &Loaded,
    ) -> Stream {
        let role = match (&socket, loaded.credentials(port)) {
            (Socket::Tls(tls), Some(credentials)) => credentials.role_of(chain_of(tls)),
            _ => Role::Unchecked,
        };
        let certificate = match &socket {
            Socket::Tls(tls) if port == Port::Rpc && loaded.settings.managed => chain_of(tls).first(),
            _ => None,
        };
        Stream {
            peer: Peer { ip, role, certificate: certificate.map(|der| der.as_ref().into()) },
            socket,
            port,
            transport: transport.clone(),
            reloaded: next_reload(loaded),
            slot: None,
            silence: None,
            is_blocked: false,
        }
    }

    pub(crate) fn of_applicant(mut self) -> Stream {
        self.peer.role = Role::Applicant;
        self
    }

    pub fn peer(&self) -> Peer {
        self.peer.clone()
    }

    pub fn has_tls(&self) -> bool {
        matches!(self.socket, Socket::Tls(_))
    }

    /// True if the handshake has verified a certificate of the peer.
    pub fn has_certificate(&self) -> bool {
        matches!(&self.socket, Socket::Tls(tls) if !chain_of(tls).is_empty())
    }

    /// The socket, for setting options.
    pub fn tcp(&self) -> &TcpStream {
        match &self.socket {
            Socket::Plain(tcp) => tcp,
            Socket::Tls(tls) => tls.get_ref().0,
        }
    }

    /// Keeps `slot` until the connection is dropped.
    pub fn hold(&mut self, slot: ConnectionSlot) {
        self.slot = Some(slot);
    }

    /// Makes reads and writes fail once the peer has neither sent nor taken bytes for as long as `patience` allows.
    /// The protocol has to make an idle peer speak.
    ///
    /// # Errors
    /// The socket refuses an option.
    pub fn end_when_silent(&mut self, patience: Patience) -> io::Result<()> {
        self.silence = Some(Box::new(Silence::new(patience)));
        // Only agents call this, and they run on Linux.
        #[cfg(target_os = "linux")]
        socket2::SockRef::from(self.tcp()).set_tcp_notsent_lowat(UNSENT_MAX)?;
        Ok(())
    }

    /// Passes on the result of a read or a write, or fails it if it waits for a silent peer.
    fn watched<T>(
        &mut self,
        context: &mut Context<'_>,
        polled: Poll<io::Result<T>>,
        shows_peer: bool,
    ) -> Poll<io::Result<T>> {
        match &mut self.silence {
            Some(silence) if polled.is_pending() => return silence.poll_exceeded(context).map(Err),
            Some(silence) if shows_peer => silence.heard(),
            _ => {}
        }
        polled
    }

    fn written<T>(&mut self, context: &mut Context<'_>, polled: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        let was_blocked = std::mem::replace(&mut self.is_blocked, polled.is_pending());
        self.watched(context, polled, was_blocked)
    }

    /// Waits for the next byte without consuming it. `None` if the peer has closed the connection.
    pub async fn peek(&mut self) -> io::Result<Option<u8>> {
        match &mut self.socket {
            Socket::Plain(tcp) => peek(tcp).await,
            Socket::Tls(tls) => Ok(tls.fill_buf().await?.first().copied()),
        }
    }

    /// Moves the connection from the runtime that accepted it to the caller's.
    ///
    /// # Errors
    /// The process has no free file descriptor.
    pub fn into_current_runtime(mut self) -> io::Result<Stream> {
        let moved = TcpStream::from_std(self.tcp().as_fd().try_clone_to_owned()?.into())?;
        match &mut self.socket {
            Socket::Plain(tcp) => *tcp = moved,
            Socket::Tls(tls) => *tls.get_mut().0 = moved,
        }
        Ok(self)
    }

    pub(crate) fn is_tolerated_by(&self, loaded: &Loaded) -> bool {
        let judged = loaded.roster.as_ref().zip(self.peer.certificate.as_ref());
        self.peer.role == Role::Applicant
            || judged.is_none_or(|(roster, certificate)| roster.tolerates(certificate, self.peer.role))
    }

    fn is_allowed_by(&self, loaded: &Loaded) -> bool {
        // The peer has renewed the certificate of this handshake since, so only its membership counts.
        if loaded.settings.managed {
            return self.is_tolerated_by(loaded);
        }
        let Some(credentials) = loaded.credentials(self.port) else { return true };
        let Socket::Tls(tls) = &self.socket else { return credentials.is_optional };
        let chain = chain_of(tls);
        match (&**tls, self.port) {
            (TlsStream::Server(_), _) => {
                credentials.verify_caller(chain).is_ok() && credentials.role_of(chain) == self.peer.role
            }
            (TlsStream::Client(_), Port::Rpc) => {
                credentials.verify_server(&self.transport.target, chain).is_ok()
            }
            // The other end is this agent itself, and decides for both.
            (TlsStream::Client(_), Port::Http) => true,
        }
    }

    fn writer(&mut self) -> Pin<&mut (dyn AsyncWrite + Unpin)> {
        match &mut self.socket {
            Socket::Plain(tcp) => Pin::new(tcp),
            Socket::Tls(tls) => Pin::new(tls),
        }
    }
}

pub(crate) async fn peek(tcp: &TcpStream) -> io::Result<Option<u8>> {
    let mut first = [0];
    Ok((tcp.peek(&mut first).await? > 0).then_some(first[0]))
}

fn chain_of(tls: &TlsStream<TcpStream>) -> &[CertificateDer<'static>] {
    tls.get_ref().1.peer_certificates().unwrap_or_default()
}

fn next_reload(loaded: &Loaded) -> Pin<Box<WaitForCancellationFutureOwned>> {
    // A child token has its own lock, so connections do not contend when they poll it.
    Box::pin(loaded.replaced.child_token().cancelled_owned())
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        while self.reloaded.as_mut().poll(context).is_ready() {
            let loaded = self.transport.current();
            if !self.is_allowed_by(&loaded) {
                let reason = "the reloaded TLS settings do not allow this connection";
                return Poll::Ready(Err(io::Error::new(io::ErrorKind::ConnectionAborted, reason)));
            }
            self.reloaded = next_reload(&loaded);
        }
        let polled = match &mut self.socket {
            Socket::Plain(tcp) => Pin::new(tcp).poll_read(context, into),
            Socket::Tls(tls) => Pin::new(tls).poll_read(context, into),
        };
        self.watched(context, polled, true)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let polled = self.writer().poll_write(context, bytes);
        self.written(context, polled)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let polled = self.writer().poll_write_vectored(context, parts);
        self.written(context, polled)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = self.writer().poll_flush(context);
        self.written(context, polled)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.writer().poll_shutdown(context)
    }
}

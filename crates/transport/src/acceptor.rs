//! Admits a listener's connections: counts them by address and performs the TLS handshake.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::agent::Loaded;
use crate::credentials::Accepted;
use crate::stream::{Socket, peek};
use crate::{Port, Stream, Transport, log_refusal};

/// The first byte of a TLS handshake. No other protocol on these ports starts with it.
const TLS_FIRST_BYTE: u8 = 0x16;
/// The answer of Go's servers, which users search for.
const NOT_HTTPS: &[u8] = b"HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
/// How long a refused peer has to read the reason.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The limits of one listener. Zero means no limit.
#[derive(Debug, Clone, Copy, Default)]
pub struct ConnectionLimits {
    pub per_address: usize,
    pub handshake_timeout: Duration,
}

/// Decides on a connection without TLS, from the caller's address to the listener's. The error is a sentence for the caller.
pub type PlainGuard = Arc<dyn Fn(SocketAddr, SocketAddr) -> Result<(), String> + Send + Sync>;

type Counts = Arc<Mutex<BTreeMap<IpAddr, usize>>>;

/// Admits connections. Clones share the counts.
#[derive(Clone)]
pub struct Acceptor {
    transport: Transport,
    port: Port,
    limits: ConnectionLimits,
    open: Counts,
    plain_guard: Option<PlainGuard>,
}

/// Counts as one connection of an address until it is dropped.
pub struct ConnectionSlot {
    open: Counts,
    ip: IpAddr,
}

impl Acceptor {
    pub fn new(transport: Transport, port: Port, limits: ConnectionLimits) -> Acceptor {
        Acceptor { transport, port, limits, open: Counts::default(), plain_guard: None }
    }

    /// Lets the guard decide on each peer of an RPC port that comes without TLS.
    pub fn guarding_plain_rpc(self, guard: PlainGuard) -> Acceptor {
        Acceptor { plain_guard: Some(guard), ..self }
    }

    /// Counts a connection.
    ///
    /// # Errors
    /// The address has too many. The text, which has been logged, names the limit.
    pub fn count(&self, ip: IpAddr) -> Result<ConnectionSlot, String> {
        let mut open = self.open.lock();
        let (count, limit) = (open.entry(ip).or_default(), self.limits.per_address);
        if limit == 0 || *count < limit {
            *count += 1;
            return Ok(ConnectionSlot { open: Arc::clone(&self.open), ip });
        }
        drop(open);
        let port = if self.port == Port::Http { "http" } else { "rpc" };
        let reason = format!(
            "An address may have {limit} connections; raise limits.{port}_max_conns_per_client to allow more."
        );
        log_refusal(ip, &reason);
        Err(reason)
    }

    /// Runs a step of a handshake within the time limit. `None` if it fails.
    pub async fn in_time<T>(&self, ip: IpAddr, step: impl Future<Output = io::Result<T>>) -> Option<T> {
        let limit =
            Some(self.limits.handshake_timeout).filter(|limit| !limit.is_zero()).unwrap_or(Duration::MAX);
        let Ok(ended) = tokio::time::timeout(limit, step).await else {
            let port = if self.port == Port::Http { "https" } else { "rpc" };
            log_refusal(
                ip,
                &format!(
                    "no handshake within {limit:?}; raise limits.{port}_handshake_timeout to wait longer"
                ),
            );
            return None;
        };
        ended.inspect_err(|error| tracing::debug!(%ip, %error, "connection closed during the handshake")).ok()
    }

    /// Performs the TLS handshake if the port has TLS. `None` if the peer left or was refused, which is logged.
    pub async fn accept(&self, tcp: TcpStream, ip: IpAddr) -> Option<Stream> {
        // Send small messages at once. A socket that rejects the option still works.
        let _ = tcp.set_nodelay(true);
        // Boxed, so that a connection's task does not keep room for the handshake's state.
        self.in_time(ip, Box::pin(self.handshake(tcp, ip))).await
    }

    async fn handshake(&self, tcp: TcpStream, ip: IpAddr) -> io::Result<Stream> {
        let loaded = self.transport.current();
        let admit = |socket| io::Result::Ok(Stream::new(socket, ip, self.port, &self.transport, &loaded));
        let credentials = loaded.credentials(self.port);
        // A pool may open a plain HTTP connection long before its first request.
        if credentials.is_none() && self.port == Port::Http {
            return admit(Socket::Plain(tcp));
        }
        let uses_tls = peek(&tcp).await?.ok_or(io::ErrorKind::UnexpectedEof)? == TLS_FIRST_BYTE;
        let (reason, tcp) = match (credentials, uses_tls) {
            (Some(tls), true) => match tls.accept(tcp).await {
                Ok(Accepted { stream, is_applicant }) => {
                    let stream = admit(Socket::Tls(Box::new(stream.into())))?;
                    return if is_applicant {
                        Ok(stream.of_applicant())
                    } else {
                        of_member(stream, &loaded).await
                    };
                }
                Err((error, tcp)) => (format!("TLS handshake failed: {error}"), tcp),
            },
            (None, true) => ("the peer uses TLS, but tls.rpc is off here".to_owned(), Some(tcp)),
            (Some(tls), false) if !tls.is_optional => ("the peer does not use TLS".to_owned(), Some(tcp)),
            (_, false) => return admit(Socket::Plain(self.past_guard(tcp, ip).await?)),
        };
        log_refusal(ip, &reason);
        if let Some(tcp) = tcp {
            close_with(tcp, if self.port == Port::Http && !uses_tls { NOT_HTTPS } else { b"" }).await;
        }
        Err(io::Error::other(reason))
    }

    async fn past_guard(&self, tcp: TcpStream, ip: IpAddr) -> io::Result<TcpStream> {
        let Some(guard) = &self.plain_guard else { return Ok(tcp) };
        let Err(reason) = guard(tcp.peer_addr()?, tcp.local_addr()?) else { return Ok(tcp) };
        log_refusal(ip, &reason);
        close_with(tcp, &refusal_for_grpc(&reason)).await;
        Err(io::Error::other(reason))
    }
}

/// HTTP/2's frames SETTINGS and GOAWAY, with the code INADEQUATE_SECURITY. The peer logs the reason, and nothing that it has
/// sent reaches a parser here.
fn refusal_for_grpc(reason: &str) -> Vec<u8> {
    const SETTINGS: [u8; 9] = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    const GOAWAY_AFTER_LENGTH: [u8; 14] = [7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 12];
    let reason = crate::cut_for_log(reason).as_bytes();
    let length = (8 + reason.len() as u32).to_be_bytes();
    [&SETTINGS, &length[1..], &GOAWAY_AFTER_LENGTH, reason].concat()
}

/// Fails if there is a roster, and that refuses the caller.
async fn of_member(stream: Stream, loaded: &Loaded) -> io::Result<Stream> {
    let peer = stream.peer();
    if let Some((roster, certificate)) = loaded.roster.as_ref().zip(peer.certificate)
        && !roster.admits(&certificate, peer.role).await
    {
        let reason = "the peer is not a member of the cluster";
        log_refusal(peer.ip, reason);
        return Err(io::Error::other(reason));
    }
    Ok(stream)
}

/// Sends a last message and closes the connection, within a second.
pub async fn close_with(mut stream: impl AsyncRead + AsyncWrite + Unpin, message: &[u8]) {
    let closing = async {
        stream.write_all(message).await?;
        stream.shutdown().await?;
        // Closing with unread input resets the connection, and the peer would lose the message.
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    };
    // The peer may have left.
    let _ = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        let mut open = self.open.lock();
        if let Some(count) = open.get_mut(&self.ip) {
            *count -= 1;
            if *count == 0 {
                open.remove(&self.ip);
            }
        }
    }
}

//! An agent's current TLS settings, shared by all its listeners and outgoing connections.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use parking_lot::Mutex;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use crate::credentials::Credentials;
use crate::dial::{dial, dial_from};
use crate::stream::Socket;
use crate::{Role, Roster, Settings, Stream, TlsError, log_refusal};

/// How long connecting to a server may take: two round trips of a far link, and a lost packet.
pub const CONNECT_LIMIT: Duration = Duration::from_secs(2);

/// The kinds of listeners, each with its own switch in the `tls` block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    Http,
    Rpc,
}

/// A handle to the settings; clones see every reload. The default has no TLS.
#[derive(Clone, Default)]
pub struct Transport {
    loaded: Arc<Mutex<Arc<Loaded>>>,
    pub(crate) target: Target,
}

/// Whose servers a [`Transport`] accepts at the other end of the connections that it opens, where names are checked.
#[derive(Debug, Clone, Default)]
pub enum Target {
    #[default]
    OwnRegion,
    Region(Arc<str>),
    /// For asking an address which region it is of.
    AnyRegion,
}

/// The settings between two reloads.
#[derive(Clone, Default)]
pub(crate) struct Loaded {
    pub(crate) settings: Settings,
    http: Option<Arc<Credentials>>,
    rpc: Option<Arc<Credentials>>,
    pub(crate) roster: Option<Arc<dyn Roster>>,
    pub(crate) replaced: CancellationToken,
}

impl Loaded {
    pub(crate) fn credentials(&self, port: Port) -> Option<&Credentials> {
        match port {
            Port::Http => self.http.as_deref(),
            Port::Rpc => self.rpc.as_deref(),
        }
    }
}

impl Transport {
    /// Reads the files and replaces the settings. Open connections that the new settings would refuse are closed.
    ///
    /// # Errors
    /// A setting or file cannot be used. The previous settings stay.
    pub fn load(&self, settings: &Settings) -> Result<(), TlsError> {
        let load =
            |is_on: bool, port| is_on.then(|| Credentials::load(settings, port).map(Arc::new)).transpose();
        let (http, rpc) = (load(settings.http, Port::Http)?, load(settings.rpc, Port::Rpc)?);
        self.change(|loaded| (loaded.settings, loaded.http, loaded.rpc) = (settings.clone(), http, rpc));
        Ok(())
    }

    /// Reads the files of the present settings again.
    ///
    /// # Errors
    /// A file cannot be used. The previous certificates stay.
    pub fn reload(&self) -> Result<(), TlsError> {
        self.load(&self.current().settings)
    }

    /// From now on, the roster decides on the peers of RPC connections too.
    pub fn set_roster(&self, roster: Arc<dyn Roster>) {
        self.change(|loaded| loaded.roster = Some(roster));
    }

    /// Closes the open connections whose peers the roster no longer tolerates.
    pub fn review_connections(&self) {
        self.change(|_| {});
    }

    fn change(&self, change: impl FnOnce(&mut Loaded)) {
        let mut current = self.loaded.lock();
        let mut next = Loaded { replaced: CancellationToken::new(), ..Loaded::clone(&current) };
        change(&mut next);
        let previous = std::mem::replace(&mut *current, Arc::new(next));
        drop(current);
        previous.replaced.cancel();
    }

    /// A handle to the same settings for connections to other servers than this region's.
    pub fn toward(&self, target: Target) -> Transport {
        Transport { loaded: Arc::clone(&self.loaded), target }
    }

    pub fn has_tls(&self, port: Port) -> bool {
        self.current().credentials(port).is_some()
    }

    /// When the certificates that are in use end. `None` without TLS.
    pub fn expiry(&self) -> Option<crate::Expiry> {
        let loaded = self.current();
        Some(loaded.rpc.as_ref().or(loaded.http.as_ref())?.expiry)
    }

    /// Why others would refuse this agent's certificate in `role`, if they would.
    pub fn own_fault(&self, role: Role) -> Option<String> {
        let loaded = self.current();
        loaded.rpc.as_ref().or(loaded.http.as_ref())?.own_fault(role)
    }

    /// Connects to a server's RPC port, or to this agent's own HTTP port. The caller sets the timeout.
    ///
    /// # Errors
    /// The address cannot be reached, or the handshake fails.
    pub async fn connect(&self, port: Port, address: &str) -> io::Result<Stream> {
        self.connect_from(None, port, address).await
    }

    /// Connects to a server's RPC port within [`CONNECT_LIMIT`]. Also returns how long that took.
    ///
    /// # Errors
    /// The address cannot be reached in time, or the handshake fails.
    pub async fn connect_to_server(&self, address: &str) -> io::Result<(Stream, Duration)> {
        let began = Instant::now();
        let stream = timeout(CONNECT_LIMIT, self.connect(Port::Rpc, address)).await??;
        Ok((stream, began.elapsed()))
    }

    /// Like [`Transport::connect`]. It connects from `source` if that can reach the address, as a loopback address can
    /// reach the IPv4 addresses of its own machine.
    ///
    /// # Errors
    /// See there.
    pub async fn connect_from(
        &self,
        source: Option<Ipv4Addr>,
        port: Port,
        address: &str,
    ) -> io::Result<Stream> {
        let loaded = self.current();
        let tcp = match source {
            Some(source) if let Ok(tcp) = dial_from(source.into(), address).await => tcp,
            _ => dial(address).await?,
        };
        let ip = tcp.peer_addr()?.ip();
        let socket = match loaded.credentials(port) {
            None => Socket::Plain(tcp),
            Some(tls) => match tls.connect(&self.target, tcp).await {
                Ok(stream) => Socket::Tls(Box::new(stream.into())),
                Err(error) if tls.is_optional && lacks_tls(&error) => Socket::Plain(dial(address).await?),
                Err(error) => {
                    let hint = if lacks_tls(&error) { "; is TLS on there?" } else { "" };
                    let reason = format!("TLS handshake with {address} failed: {error}{hint}");
                    log_refusal(ip, &reason);
                    return Err(io::Error::new(error.kind(), reason));
                }
            },
        };
        let stream = Stream::new(socket, ip, port, self, &loaded);
        if !stream.is_tolerated_by(&loaded) {
            return Err(io::Error::other(format!("the server at {address} is not a member of the cluster")));
        }
        Ok(stream)
    }

    pub(crate) fn current(&self) -> Arc<Loaded> {
        Arc::clone(&self.loaded.lock())
    }
}

impl fmt::Debug for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transport").finish_non_exhaustive()
    }
}

/// Whether the peer closed the connection or answered in another protocol. A refused certificate is neither.
fn lacks_tls(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
    matches!(cause, None | Some(rustls::Error::InvalidMessage(_)))
}

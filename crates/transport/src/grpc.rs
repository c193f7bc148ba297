//! gRPC channels and servers over these connections.
//!
//! HTTP/2's pings only make an idle peer speak. A ping can wait behind data that is moving, so the end of a connection
//! is left to [`crate::Silence`].

use std::collections::BTreeMap;
use std::time::Duration;

use http::Uri;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tonic::transport::server::Connected;
use tonic::transport::{Channel, Endpoint, Error, Server};

use crate::{Lane, Patience, Peer, Stream, Transport};

/// Bytes of one call that may be on their way before the receiver has read any.
pub const STREAM_WINDOW: u32 = 1 << 20;
/// The same for a connection. It is the most that HTTP/2 allows, so that calls whose readers have stopped do not block the
/// others. A server's budget for answers bounds how many of those there are.
const CONNECTION_WINDOW: u32 = i32::MAX.unsigned_abs();
/// HTTP/2's own limit for the answer to a ping, which is never reached.
const NEVER: Duration = Duration::from_secs(24 * 3_600);
/// A cache of channels is cleared at this size.
const CHANNELS_MAX: usize = 1_024;

/// A builder of a server's gRPC listener.
pub fn grpc_server() -> Server {
    Server::builder()
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .http2_keepalive_interval(Some(Lane::Requests.interval()))
        .http2_keepalive_timeout(Some(NEVER))
}

impl Transport {
    /// A channel to the RPC port at `address` that connects when it is used. A call that found no connection has a
    /// [`tonic::ConnectError`] among its causes.
    ///
    /// # Errors
    /// The address is not `host:port`.
    pub fn channel(&self, address: &str, lane: Lane) -> Result<Channel, Error> {
        Ok(endpoint(address, lane)?.connect_with_connector_lazy(self.connector(lane)))
    }

    /// Like [`Transport::channel`], but connects at once.
    ///
    /// # Errors
    /// The address cannot be reached, or the handshake fails.
    pub async fn open_channel(&self, address: &str, lane: Lane) -> Result<Channel, Error> {
        endpoint(address, lane)?.connect_with_connector(self.connector(lane)).await
    }

    fn connector(&self, lane: Lane) -> tower::util::BoxService<Uri, TokioIo<Stream>, std::io::Error> {
        let transport = self.clone();
        tower::util::BoxService::new(tower::service_fn(move |uri: Uri| {
            let transport = transport.clone();
            async move {
                let address = uri.authority().map_or("", |authority| authority.as_str());
                let (mut stream, took) = transport.connect_to_server(address).await?;
                stream.end_when_silent(Patience::new(lane, took))?;
                Ok(TokioIo::new(stream))
            }
        }))
    }
}

fn endpoint(address: &str, lane: Lane) -> Result<Endpoint, Error> {
    Ok(Endpoint::from_shared(format!("http://{address}"))?
        .http2_keep_alive_interval(lane.interval())
        .keep_alive_timeout(NEVER)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW))
}

/// One channel for each address and lane.
pub struct Channels {
    transport: Transport,
    open: Mutex<BTreeMap<(String, Lane), Channel>>,
}

impl Channels {
    pub fn new(transport: Transport) -> Channels {
        Channels { transport, open: Mutex::default() }
    }

    /// See [`Transport::channel`].
    ///
    /// # Errors
    /// The address is not `host:port`.
    pub fn get(&self, address: &str, lane: Lane) -> Result<Channel, Error> {
        let (mut open, key) = (self.open.lock(), (address.to_owned(), lane));
        if let Some(channel) = open.get(&key) {
            return Ok(channel.clone());
        }
        if open.len() >= CHANNELS_MAX {
            open.clear();
        }
        let channel = self.transport.channel(address, lane)?;
        open.insert(key, channel.clone());
        Ok(channel)
    }

    /// Makes later calls to `address` connect anew. Calls under way go on.
    pub fn forget(&self, address: &str) {
        self.open.lock().retain(|(known, _), _| known != address);
    }
}

/// Puts the [`Peer`] into the extensions of every request.
impl Connected for Stream {
    type ConnectInfo = Peer;

    fn connect_info(&self) -> Peer {
        self.peer()
    }
}

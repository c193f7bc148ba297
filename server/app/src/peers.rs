//! Cached connections to the other servers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use proto::MESSAGE_MAX;
use proto::peer_connection::{PeerConnection, PeerConnections, Topic};
use proto::v1::federation_client::FederationClient;
use proto::v1::server_client::ServerClient;
use sorting::SliceOrder;
use tonic::Status;
use tonic::transport::{Channel, Endpoint};
use transport::Transport;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval and timeout of HTTP/2 keepalive pings.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// Channels by address.
pub struct Peers {
    transport: Transport,
    channels: Mutex<BTreeMap<String, Channel>>,
    /// Connections for small forwarded writes.
    connections: PeerConnections,
    /// The addresses whose last request broke off, the most recent last.
    broken: Mutex<Vec<String>>,
}

impl Peers {
    pub fn new(transport: Transport) -> Peers {
        let connections = PeerConnections::new(transport.clone(), Topic::Relay);
        Peers { transport, channels: Mutex::default(), connections, broken: Mutex::default() }
    }

    /// Records whether a request to `address` has broken off.
    pub(crate) fn note_outcome(&self, address: &str, broke: bool) {
        let mut broken = self.broken.lock();
        broken.retain(|known| known != address);
        broken.extend(broke.then(|| address.to_owned()));
    }

    /// The same addresses, with those whose last request broke off at the end.
    pub(crate) fn working_first<'a>(&self, addresses: &'a [String]) -> Vec<&'a String> {
        let (broken, mut addresses) = (self.broken.lock(), Vec::from_iter(addresses));
        addresses.order_by_key(|address| broken.iter().position(|known| known == *address));
        addresses
    }

    /// The connection for small writes to `address`.
    pub(crate) fn connection(&self, address: &str) -> Arc<PeerConnection> {
        self.connections.get(address)
    }

    /// A client of the server at `address` (`ip:port`); connects when it is first used.
    pub fn client(&self, address: &str) -> Result<ServerClient<Channel>, tonic::transport::Error> {
        Ok(ServerClient::new(self.channel(address)?)
            .max_decoding_message_size(MESSAGE_MAX)
            .max_encoding_message_size(MESSAGE_MAX))
    }

    /// Like [`Peers::client`], for the calls between regions.
    pub(crate) fn federation(&self, address: &str) -> Result<FederationClient<Channel>, Status> {
        let channel = self.channel(address).map_err(|error| Status::invalid_argument(error.to_string()))?;
        Ok(FederationClient::new(channel).max_decoding_message_size(MESSAGE_MAX))
    }

    fn channel(&self, address: &str) -> Result<Channel, tonic::transport::Error> {
        let mut channels = self.channels.lock();
        let channel = match channels.get(address) {
            Some(channel) => channel.clone(),
            None => {
                let endpoint = Endpoint::from_shared(format!("http://{address}"))?
                    .http2_keep_alive_interval(KEEPALIVE)
                    .keep_alive_timeout(KEEPALIVE)
                    .keep_alive_while_idle(true);
                let channel =
                    endpoint.connect_with_connector_lazy(self.transport.grpc_connector(CONNECT_TIMEOUT));
                channels.insert(address.to_owned(), channel.clone());
                channel
            }
        };
        Ok(channel)
    }
}

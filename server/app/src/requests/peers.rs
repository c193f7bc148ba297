//! Cached connections to servers.

use std::sync::Arc;

use parking_lot::Mutex;
use proto::MESSAGE_MAX;
use proto::peer_connection::{PeerConnection, PeerConnections, Topic};
use proto::v1::federation_client::FederationClient;
use proto::v1::server_client::ServerClient;
use sorting::SliceOrder;
use tonic::Status;
use tonic::transport::{Channel, Error};
use transport::{Channels, Lane, Transport};

/// Connections by address.
pub struct Peers {
    channels: Channels,
    pub(crate) for_large_probes: Channels,
    /// Connections for small forwarded writes.
    connections: PeerConnections,
    /// The addresses whose last request failed, the most recent last.
    failing: Mutex<Vec<String>>,
}

impl Peers {
    pub fn new(transport: Transport) -> Peers {
        let connections = PeerConnections::new(transport.clone(), Topic::Relay);
        Peers {
            for_large_probes: Channels::new(transport.clone()),
            channels: Channels::new(transport),
            connections,
            failing: Mutex::default(),
        }
    }

    /// Records whether the server at `address` could handle a request. If not, the next one gets new connections,
    /// which a load balancer may lead to another server.
    pub(crate) fn note_outcome(&self, address: &str, failed: bool) {
        let mut failing = self.failing.lock();
        failing.retain(|known| known != address);
        if failed {
            failing.push(address.to_owned());
            self.channels.forget(address);
            self.connections.forget(address);
        }
    }

    /// The same addresses, with those whose last request failed at the end.
    pub(crate) fn working_first<'a>(&self, addresses: &'a [String]) -> Vec<&'a String> {
        let (failing, mut addresses) = (self.failing.lock(), Vec::from_iter(addresses));
        addresses.order_by_key(|address| failing.iter().position(|known| known == *address));
        addresses
    }

    /// The connection for small writes to `address`.
    pub(crate) fn connection(&self, address: &str) -> Arc<PeerConnection> {
        self.connections.get(address)
    }

    /// A client of the server at `address` (`ip:port`); connects when it is first used.
    pub fn client(&self, address: &str, lane: Lane) -> Result<ServerClient<Channel>, Error> {
        Ok(ServerClient::new(self.channels.get(address, lane)?)
            .max_decoding_message_size(MESSAGE_MAX)
            .max_encoding_message_size(MESSAGE_MAX))
    }

    /// Like [`Peers::client`], for the calls between regions.
    pub(crate) fn federation(&self, address: &str, lane: Lane) -> Result<FederationClient<Channel>, Status> {
        let invalid = |error: Error| Status::invalid_argument(error.to_string());
        let channel = self.channels.get(address, lane).map_err(invalid)?;
        Ok(FederationClient::new(channel).max_decoding_message_size(MESSAGE_MAX))
    }
}

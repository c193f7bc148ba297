//! Channels to the other servers, kept open.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use proto::MESSAGE_MAX;
use proto::peer_connection::{PeerConnection, PeerConnections, Topic};
use proto::v1::server_client::ServerClient;
use tonic::transport::{Channel, Endpoint};

/// How long connecting may take.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// How long a silent peer keeps its channel.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// Channels by address.
pub(crate) struct Peers {
    channels: Mutex<BTreeMap<String, Channel>>,
    /// For requests that are short.
    talks: PeerConnections,
}

impl Default for Peers {
    fn default() -> Peers {
        Peers { channels: Mutex::default(), talks: PeerConnections::new(Topic::Relay) }
    }
}

impl Peers {
    /// Forgets what a silent server did not understand: it may come back in another version.
    pub(crate) fn forget_version(&self, address: &str) {
        self.talks.forget_unknown(address);
    }

    /// The way for short requests to the server at `address`; `None` where only calls are understood.
    pub(crate) fn talk(&self, address: &str) -> Option<Arc<PeerConnection>> {
        self.talks.get(address)
    }

    /// A client of the server at `address` (`ip:port`); connects when it is first used.
    pub(crate) fn client(&self, address: &str) -> Result<ServerClient<Channel>, tonic::transport::Error> {
        let mut channels = self.channels.lock().unwrap_or_else(PoisonError::into_inner);
        let channel = match channels.get(address) {
            Some(channel) => channel.clone(),
            None => {
                let endpoint = Endpoint::from_shared(format!("http://{address}"))?
                    .connect_timeout(CONNECT_LIMIT)
                    .tcp_nodelay(true)
                    .http2_keep_alive_interval(KEEPALIVE)
                    .keep_alive_timeout(KEEPALIVE)
                    .keep_alive_while_idle(true);
                let channel = endpoint.connect_lazy();
                channels.insert(address.to_owned(), channel.clone());
                channel
            }
        };
        Ok(ServerClient::new(channel)
            .max_decoding_message_size(MESSAGE_MAX)
            .max_encoding_message_size(MESSAGE_MAX))
    }
}

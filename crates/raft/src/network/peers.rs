//! Connections to peers by address, and calls over them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use proto::peer_connection::{PeerConnections, Topic};
use proto::v1::raft_client::RaftClient;
use proto::v1::{Payload, Subject};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::Status;
use tonic::transport::{Channel, Endpoint};

use crate::identity::Identity;
use crate::network::frame::{Frame, decode, encode};
use crate::network::method::Method;
use crate::network::snapshot_catchup::SnapshotCatchup;
use crate::network::{CONNECTION_WINDOW, MESSAGE_BYTES, STREAM_WINDOW};
use crate::options::Options;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const KEEPALIVE: Duration = Duration::from_secs(2);
/// The cache of channels is cleared at this size.
const MAX_CHANNELS: usize = 256;

/// Channels to peers, and what every message carries.
pub(crate) struct Peers {
    pub(super) identity: Arc<Identity>,
    /// How often a follower hears from its leader.
    pub(super) heartbeat: Duration,
    #[cfg(feature = "simulation")]
    carrier: Option<crate::simulation::Carrier>,
    transport: transport::Transport,
    channels: Mutex<BTreeMap<String, Channel>>,
    /// Connections for frequent messages.
    connections: PeerConnections,
    /// The highest commit position that any follower may have learned of from here, plus one.
    pub(super) announced: AtomicU64,
    /// The address that each member last reported.
    heard: Mutex<BTreeMap<u64, String>>,
    /// Log entries that lagging followers still need.
    pub(crate) needed: SnapshotCatchup,
}

impl Peers {
    pub(crate) fn new(identity: Arc<Identity>, options: &Options) -> Peers {
        Peers {
            identity,
            heartbeat: Duration::from_millis(options.heartbeat_ms),
            #[cfg(feature = "simulation")]
            carrier: options.simulated.as_ref().map(|simulated| Arc::clone(&simulated.carrier)),
            channels: Mutex::default(),
            connections: PeerConnections::new(options.transport.clone(), Topic::Raft),
            transport: options.transport.clone(),
            announced: AtomicU64::new(0),
            heard: Mutex::default(),
            needed: SnapshotCatchup::default(),
        }
    }

    /// The highest raft index that this leader has announced as committed. Followers may apply it before this server
    /// does.
    pub(crate) fn announced(&self) -> Option<u64> {
        self.announced.load(Ordering::Acquire).checked_sub(1)
    }

    /// Records a member's address. The membership can commit a new address only while a majority is reachable, so
    /// without this, servers that all moved would never find each other.
    pub(crate) fn heard_at(&self, id: u64, addr: &str) {
        self.heard.lock().insert(id, addr.to_owned());
    }

    pub(crate) fn address_of(&self, id: u64) -> Option<String> {
        self.heard.lock().get(&id).cloned()
    }

    /// Forgets a reported address that does not answer, so that the membership's is used.
    pub(super) fn silent_at(&self, id: u64, addr: &str) {
        let mut heard = self.heard.lock();
        if heard.get(&id).is_some_and(|heard| heard == addr) {
            heard.remove(&id);
        }
    }

    /// A client for `addr`. It connects when it is first used.
    pub(crate) fn client(&self, addr: &str) -> Result<RaftClient<Channel>, Status> {
        let mut channels = self.channels.lock();
        let channel = match channels.get(addr) {
            Some(channel) => channel.clone(),
            None => {
                let channel = endpoint(addr)?
                    .connect_with_connector_lazy(self.transport.grpc_connector(CONNECT_TIMEOUT));
                if channels.len() >= MAX_CHANNELS {
                    channels.clear();
                }
                channels.insert(addr.to_owned(), channel.clone());
                channel
            }
        };
        Ok(RaftClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES)
            .max_encoding_message_size(MESSAGE_BYTES))
    }

    /// Puts a body into its envelope.
    pub(crate) fn frame<T: Serialize>(&self, to: u64, body: T) -> Result<Payload, Status> {
        let frame = Frame { cluster: self.identity.cluster_id(), from: self.identity.server_id(), to, body };
        encode(&frame)
    }
}

fn endpoint(addr: &str) -> Result<Endpoint, Status> {
    let endpoint = Endpoint::from_shared(format!("http://{addr}"))
        .map_err(|error| Status::invalid_argument(format!("address {addr}: {error}")))?;
    Ok(endpoint
        .http2_keep_alive_interval(KEEPALIVE)
        .keep_alive_timeout(KEEPALIVE)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW))
}

/// Sends `body` to `addr` and waits at most `limit` for the answer.
pub(crate) async fn call<T: Serialize, R: DeserializeOwned>(
    peers: &Peers,
    addr: &str,
    to: u64,
    method: Method,
    body: T,
    limit: Duration,
) -> Result<R, Status> {
    let payload = peers.frame(to, body)?;
    let answer = tokio::time::timeout(limit, ask(peers, addr, method, payload)).await;
    let late = |_elapsed| Status::deadline_exceeded(format!("no answer from {addr} in time"));
    decode(&answer.map_err(late)??)
}

/// Sends frequent messages over the peer connection, and rare or large ones over gRPC.
async fn ask(peers: &Peers, addr: &str, method: Method, payload: Payload) -> Result<Payload, Status> {
    #[cfg(feature = "simulation")]
    if let Some(carrier) = &peers.carrier {
        return carrier(addr.to_owned(), method, payload).await;
    }
    let subject = match method {
        Method::AppendEntries => Subject::AppendEntries,
        Method::Vote => Subject::Vote,
        Method::ReadIndex => Subject::ReadIndex,
        Method::Confirm => Subject::Confirm,
        Method::PreVote => Subject::PreVote,
        Method::InstallSnapshot => {
            return Ok(peers.client(addr)?.install_snapshot(payload).await?.into_inner());
        }
        Method::Greet => return Ok(peers.client(addr)?.greet(payload).await?.into_inner()),
        Method::Join => return Ok(peers.client(addr)?.join(payload).await?.into_inner()),
        Method::Elect => return Ok(peers.client(addr)?.elect(payload).await?.into_inner()),
        Method::Depart => return Ok(peers.client(addr)?.depart(payload).await?.into_inner()),
        Method::Leave => return Ok(peers.client(addr)?.leave(payload).await?.into_inner()),
    };
    let answer = peers.connections.get(addr).ask(subject, payload.body).await;
    answer.map(|body| Payload { body }).map_err(|error| error.status)
}

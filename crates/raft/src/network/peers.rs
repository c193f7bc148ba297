//! Connections to peers by address, and calls over them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use proto::peer_connection::{PeerConnections, Topic};
use proto::v1::raft_client::RaftClient;
use proto::v1::{Payload, Subject};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tonic::Status;
use tonic::transport::Channel;
use transport::{Channels, Lane};

use super::MESSAGE_BYTES;
use super::frame::{Frame, decode, encode};
use super::links::Links;
use super::method::{Method, Route};
use super::received::ByFollower;
use super::snapshot_catchup::SnapshotCatchup;
use super::transfer_clock::TransferClock;
use crate::identity::Identity;
use crate::log_types::Vote;
use crate::options::Options;
use crate::store::log::SavedVote;

/// Channels to peers, and what every message carries.
pub(crate) struct Peers {
    pub(super) identity: Arc<Identity>,
    /// How often a follower hears from its leader.
    pub(super) heartbeat: Duration,
    #[cfg(feature = "simulation")]
    carrier: Option<crate::simulation::Carrier>,
    channels: Channels,
    liveness: PeerConnections,
    entries: PeerConnections,
    pub(crate) links: Links,
    pub(crate) clock: TransferClock,
    pub(super) received: ByFollower,
    vote: SavedVote,
    /// The vote under which this server leads, while it has no contact with a majority.
    pub(crate) gave_way: watch::Sender<Option<Vote>>,
    /// This leader has stopped its heartbeats to transfer the leadership.
    pub(crate) handing_over: AtomicBool,
    /// The highest commit position that any follower may have learned of from here, plus one.
    pub(super) announced: AtomicU64,
    /// The address that each member last reported.
    heard: Mutex<BTreeMap<u64, String>>,
    /// Log entries that lagging followers still need.
    pub(crate) needed: SnapshotCatchup,
}

impl Peers {
    pub(crate) fn new(identity: Arc<Identity>, vote: SavedVote, options: &Options) -> Peers {
        Peers {
            identity,
            heartbeat: Duration::from_millis(options.heartbeat_ms),
            #[cfg(feature = "simulation")]
            carrier: options.simulated.as_ref().map(|simulated| Arc::clone(&simulated.carrier)),
            channels: Channels::new(options.transport.clone()),
            liveness: PeerConnections::new(options.transport.clone(), Topic::Raft),
            entries: PeerConnections::new(options.transport.clone(), Topic::Raft),
            links: Links::new(options),
            clock: TransferClock::default(),
            received: ByFollower::default(),
            vote,
            gave_way: watch::Sender::new(None),
            handing_over: AtomicBool::new(false),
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

    /// Whether openraft takes this server for the leader although it has no contact with a majority.
    pub(crate) fn has_given_way(&self) -> bool {
        self.gave_way.borrow().is_some_and(|vote| self.vote.confirms(&vote))
    }

    pub(crate) fn is_handing_over(&self) -> bool {
        self.handing_over.load(Ordering::Acquire)
    }

    /// Whether this server may send a leader's messages under `vote`. One that has given way is silent, so that the
    /// followers that still hear it elect another. It only lets a peer with a later vote tell openraft so.
    pub(super) fn may_send(&self, to: u64, vote: &Vote) -> bool {
        self.vote.confirms(vote)
            && (!self.has_given_way() || self.links.is_recent(to, self.links.events(to).refused))
    }

    /// Records a member's address. The membership can commit a new address only while a majority is reachable, so
    /// without this, servers that all moved would never find each other.
    pub(crate) fn heard_at(&self, id: u64, addr: &str) {
        self.heard.lock().insert(id, addr.to_owned());
    }

    /// The address that a member has last reported, or else the one that the membership has `listed`.
    pub(crate) fn address_of(&self, id: u64, listed: &str) -> String {
        self.heard.lock().get(&id).map_or(listed, String::as_str).to_owned()
    }

    /// Forgets a reported address that does not answer, so that the membership's is used.
    pub(super) fn silent_at(&self, id: u64, addr: &str) {
        let mut heard = self.heard.lock();
        if heard.get(&id).is_some_and(|heard| heard == addr) {
            heard.remove(&id);
        }
    }

    /// Sends a packet of the largest size on the connection of the heartbeats. The simulation has no packets.
    pub(super) async fn send_full_packet(&self, addr: &str) {
        #[cfg(feature = "simulation")]
        if self.carrier.is_some() {
            return;
        }
        self.liveness.get(addr).send_full_packet().await;
    }

    fn client(&self, addr: &str, lane: Lane) -> Result<RaftClient<Channel>, Status> {
        let invalid = |error| Status::invalid_argument(format!("address {addr}: {error}"));
        let channel = self.channels.get(addr, lane).map_err(invalid)?;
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

/// Makes a small call. It waits for `limit`, and longer by what the slowest link to a member needs.
pub(crate) async fn call<T: Serialize, R: DeserializeOwned>(
    peers: &Peers,
    addr: &str,
    to: u64,
    method: Method,
    body: T,
    limit: Duration,
) -> Result<R, Status> {
    let answer =
        tokio::time::timeout(peers.links.stretched(limit), exchange(peers, addr, to, method, body)).await;
    answer.map_err(|_elapsed| Status::deadline_exceeded(format!("no answer from {addr} in time")))?
}

/// Sends `body` to `addr`, and waits for the answer for as long as the connection lasts.
pub(crate) async fn exchange<T: Serialize, R: DeserializeOwned>(
    peers: &Peers,
    addr: &str,
    to: u64,
    method: Method,
    body: T,
) -> Result<R, Status> {
    let payload = peers.frame(to, body)?;
    decode(&ask(peers, addr, method, payload).await?)
}

async fn ask(peers: &Peers, addr: &str, method: Method, payload: Payload) -> Result<Payload, Status> {
    #[cfg(feature = "simulation")]
    if let Some(carrier) = &peers.carrier {
        return carrier(addr.to_owned(), method, payload).await;
    }
    let connections = match method.route() {
        Route::Liveness => &peers.liveness,
        Route::Entries => &peers.entries,
        Route::Grpc(lane) => return ask_over_grpc(peers.client(addr, lane)?, method, payload).await,
    };
    let subject = match method {
        Method::Vote => Subject::Vote,
        Method::ReadIndex => Subject::ReadIndex,
        Method::Confirm => Subject::Confirm,
        Method::PreVote => Subject::PreVote,
        _ => Subject::AppendEntries,
    };
    let answer = connections.get(addr).ask(subject, payload.body).await;
    answer.map(|body| Payload { body }).map_err(|error| error.status)
}

fn ask_over_grpc(
    mut client: RaftClient<Channel>,
    method: Method,
    payload: Payload,
) -> BoxFuture<'static, Result<Payload, Status>> {
    Box::pin(async move {
        let answer = match method {
            Method::Greet => client.greet(payload).await,
            Method::Join => client.join(payload).await,
            Method::Elect => client.elect(payload).await,
            Method::Depart => client.depart(payload).await,
            Method::Leave => client.leave(payload).await,
            _ => client.install_snapshot(payload).await,
        };
        answer.map(tonic::Response::into_inner)
    })
}

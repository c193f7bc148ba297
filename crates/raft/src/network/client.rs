//! The calling side: channels by address, and openraft's network over them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::EntryPayload;
use openraft::error::{
    InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use proto::peer_connection::{PeerConnections, Topic};
use proto::v1::raft_client::RaftClient;
use proto::v1::{Payload, Subject};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Response, Status};

use super::commits::{Demand, Told};
use super::frame::{Frame, decode, encode};
use super::majority::Majority;
use super::needed::Needed;
use super::reminder::remind;
use super::{CONNECTION_WINDOW, MESSAGE_BYTES, STREAM_WINDOW};
use crate::identity::Identity;
use crate::lock::lock;
use crate::member::Member;
use crate::options::Options;
use crate::store::ahead::Ahead;
use crate::type_config::{Entry, TypeConfig};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const KEEPALIVE: Duration = Duration::from_secs(2);
/// After a peer was out of reach it is tried again this much later.
const BACKOFF: Duration = Duration::from_millis(150);
/// Channels kept at most; beyond it all are made anew.
const MAX_CHANNELS: usize = 256;

/// Channels to peers, and what every message carries.
pub(crate) struct Peers {
    identity: Arc<Identity>,
    /// How often a follower hears from its leader.
    pub(super) heartbeat: Duration,
    #[cfg(feature = "simulation")]
    carrier: Option<crate::simulation::Carrier>,
    channels: Mutex<BTreeMap<String, Channel>>,
    /// For what is asked often.
    talks: PeerConnections,
    /// The highest commit position that any follower may have learned of from here, plus one.
    announced: AtomicU64,
    /// Where members of this cluster said last that they are.
    heard: Mutex<BTreeMap<u64, String>>,
    /// What the log may not lose yet.
    pub(crate) needed: Needed,
}

impl Peers {
    pub(crate) fn new(identity: Arc<Identity>, options: &Options) -> Peers {
        Peers {
            identity,
            heartbeat: Duration::from_millis(options.heartbeat_ms),
            #[cfg(feature = "simulation")]
            carrier: options.simulated.as_ref().map(|simulated| Arc::clone(&simulated.carrier)),
            channels: Mutex::default(),
            talks: PeerConnections::new(Topic::Raft),
            announced: AtomicU64::new(0),
            heard: Mutex::default(),
            needed: Needed::default(),
        }
    }

    /// The highest raft index that this server, as a leader, has told anybody to be committed. Followers may have applied
    /// it before this server has.
    pub(crate) fn announced(&self) -> Option<u64> {
        self.announced.load(Ordering::Acquire).checked_sub(1)
    }

    /// Notes where a member of this cluster is. The membership learns it too, but can only commit that while a majority
    /// is where it was: servers that all moved would never find each other again.
    pub(crate) fn heard_at(&self, id: u64, addr: &str) {
        lock(&self.heard).insert(id, addr.to_owned());
    }

    pub(crate) fn address_of(&self, id: u64) -> Option<String> {
        lock(&self.heard).get(&id).cloned()
    }

    /// What a server said is worth less than the membership once nobody answers there.
    fn silent_at(&self, id: u64, addr: &str) {
        let mut heard = lock(&self.heard);
        if heard.get(&id).is_some_and(|heard| heard == addr) {
            heard.remove(&id);
        }
    }

    /// A client for `addr`. It connects when it is first used.
    pub(crate) fn client(&self, addr: &str) -> Result<RaftClient<Channel>, Status> {
        let mut channels = lock(&self.channels);
        let channel = match channels.get(addr) {
            Some(channel) => channel.clone(),
            None => {
                let channel = endpoint(addr)?.connect_lazy();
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
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_nodelay(true)
        .http2_keep_alive_interval(KEEPALIVE)
        .keep_alive_timeout(KEEPALIVE)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW))
}

/// Which method of the service a message goes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(
    not(feature = "simulation"),
    expect(unreachable_pub, reason = "a simulation carries messages itself")
)]
pub enum Method {
    /// Entries, or a heartbeat.
    AppendEntries,
    /// A candidate asks for a vote.
    Vote,
    /// A piece of a snapshot.
    InstallSnapshot,
    /// A follower asks for a read point.
    ReadIndex,
    /// A leader asks whether it still is one.
    Confirm,
    /// Whoever would stand for election asks whether it would be voted for.
    PreVote,
    /// A leader asks whether a follower reads compressed commands.
    ReadsPacked,
    /// Servers get to know each other.
    Greet,
    /// A server asks to be a member.
    Join,
    /// A leader hands over.
    Elect,
    /// A server is told that it was removed.
    Leave,
}

impl Method {
    /// What it is called as a question; `None` for messages that are rare or large.
    fn subject(self) -> Option<Subject> {
        match self {
            Method::AppendEntries => Some(Subject::AppendEntries),
            Method::Vote => Some(Subject::Vote),
            Method::ReadIndex => Some(Subject::ReadIndex),
            Method::Confirm => Some(Subject::Confirm),
            Method::PreVote => Some(Subject::PreVote),
            Method::ReadsPacked => Some(Subject::ReadsPacked),
            _ => None,
        }
    }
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

/// The answer over the connection for such questions, or by a call of its own.
async fn ask(peers: &Peers, addr: &str, method: Method, payload: Payload) -> Result<Payload, Status> {
    #[cfg(feature = "simulation")]
    if let Some(carrier) = &peers.carrier {
        return carrier(addr.to_owned(), method, payload).await;
    }
    if let Some(subject) = method.subject()
        && let Some(talk) = peers.talks.get(addr)
    {
        let answer = talk.ask(subject, payload.body.clone()).await;
        if !talk.unknown() {
            return answer.map(|body| Payload { body }).map_err(|unanswered| unanswered.status);
        }
    }
    let mut client = peers.client(addr)?;
    let answer = match method {
        Method::AppendEntries => client.append_entries(payload).await,
        Method::Vote => client.vote(payload).await,
        Method::InstallSnapshot => client.install_snapshot(payload).await,
        Method::ReadIndex => client.read_index(payload).await,
        Method::Confirm | Method::PreVote | Method::ReadsPacked => {
            Err(Status::unimplemented("the peer is of an earlier version"))
        }
        Method::Greet => client.greet(payload).await,
        Method::Join => client.join(payload).await,
        Method::Elect => client.elect(payload).await,
        Method::Leave => client.leave(payload).await,
    };
    if answer.as_ref().is_err_and(|status| status.code() == Code::Unavailable) {
        peers.talks.forget_unknown(addr);
    }
    answer.map(Response::into_inner)
}

/// Makes a client per peer, as openraft asks for it.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Arc<Peers>,
    pub(crate) ahead: Arc<Ahead>,
    pub(crate) demand: Arc<Demand>,
    pub(crate) majority: Arc<Majority>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, node: &Member) -> PeerClient {
        PeerClient {
            peers: Arc::clone(&self.peers),
            ahead: Arc::clone(&self.ahead),
            told: Told::nothing(Arc::clone(&self.demand)),
            majority: Arc::clone(&self.majority),
            target,
            addr: node.rpc_addr.clone(),
            reads_packed: None,
        }
    }
}

/// One peer as openraft sees it.
pub(crate) struct PeerClient {
    peers: Arc<Peers>,
    ahead: Arc<Ahead>,
    told: Told,
    majority: Arc<Majority>,
    target: u64,
    addr: String,
    /// Whether it reads compressed commands, as far as it is known.
    reads_packed: Option<bool>,
}

type Failure<E> = RPCError<u64, Member, RaftError<u64, E>>;

impl PeerClient {
    /// Where it said last that it is; what the membership says, unless it did.
    fn addr(&self) -> String {
        self.peers.address_of(self.target).unwrap_or_else(|| self.addr.clone())
    }

    async fn send<T, R, E>(
        &self,
        method: Method,
        action: RPCTypes,
        body: T,
        option: &RPCOption,
    ) -> Result<R, Failure<E>>
    where
        T: Serialize,
        R: DeserializeOwned,
        E: std::error::Error + DeserializeOwned,
    {
        let limit = option.hard_ttl();
        let addr = self.addr();
        let answer: Result<Result<R, RaftError<u64, E>>, Status> =
            call(&self.peers, &addr, self.target, method, body, limit).await;
        match answer {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => Err(RPCError::RemoteError(RemoteError::new(self.target, error))),
            Err(status) => Err(self.failure(action, &addr, &status, limit)),
        }
    }

    /// Makes entries what this peer can read: one of an earlier version knows commands only as they are.
    async fn suit(
        &mut self,
        entries: &mut [Entry],
        option: &RPCOption,
    ) -> Result<(), RPCError<u64, Member, RaftError<u64>>> {
        let packed =
            |entry: &Entry| matches!(&entry.payload, EntryPayload::Normal(batch) if batch.is_packed());
        if self.reads_packed == Some(true) || !entries.iter().any(packed) {
            return Ok(());
        }
        if self.reads_packed.is_none() {
            let (addr, limit) = (self.addr(), option.hard_ttl());
            let answer = call(&self.peers, &addr, self.target, Method::ReadsPacked, (), limit).await;
            self.reads_packed = match answer {
                Ok(()) => Some(true),
                Err(status) if status.code() == Code::Unimplemented => Some(false),
                Err(status) => {
                    return Err(self.failure(RPCTypes::AppendEntries, &addr, &status, limit));
                }
            };
        }
        if self.reads_packed == Some(false) {
            for entry in entries {
                if let EntryPayload::Normal(batch) = &mut entry.payload {
                    batch.unpack().map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
                }
            }
        }
        Ok(())
    }

    fn failure<E: std::error::Error>(
        &self,
        action: RPCTypes,
        addr: &str,
        status: &Status,
        limit: Duration,
    ) -> Failure<E> {
        self.peers.silent_at(self.target, addr);
        match status.code() {
            Code::DeadlineExceeded => RPCError::Timeout(Timeout {
                action,
                id: self.peers.identity.server_id(),
                target: self.target,
                timeout: limit,
            }),
            Code::Unavailable | Code::FailedPrecondition | Code::InvalidArgument => {
                tracing::debug!(target_id = self.target, addr, %status, "a peer is out of reach");
                RPCError::Unreachable(Unreachable::new(status))
            }
            _ => RPCError::Network(NetworkError::new(status)),
        }
    }
}

impl Drop for PeerClient {
    fn drop(&mut self) {
        self.majority.forget(self.target);
    }
}

impl RaftNetwork<TypeConfig> for PeerClient {
    async fn append_entries(
        &mut self,
        mut rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, Member, RaftError<u64>>> {
        if !self.told.admit(&mut rpc).await {
            // What it would have answered: it has what openraft knows it to have.
            return Ok(AppendEntriesResponse::Success);
        }
        if let Some(committed) = rpc.leader_commit {
            // A follower applies it at once, and is read.
            let written = self.ahead.written(committed.index).await;
            written.map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
            // Before it is sent: no follower is ahead of what is noted.
            self.peers.announced.fetch_max(committed.index + 1, Ordering::AcqRel);
        }
        let last = rpc.entries.last().map(|entry| entry.log_id.index);
        let sent = Instant::now();
        self.suit(&mut rpc.entries, &option).await?;
        let answer = self.send(Method::AppendEntries, RPCTypes::AppendEntries, rpc, &option).await;
        // It may come back in another version.
        self.reads_packed = self.reads_packed.filter(|_| answer.is_ok());
        let answer = answer?;
        self.told.answered();
        if let (AppendEntriesResponse::Success, Some(last)) = (&answer, last) {
            self.peers.needed.sent(self.target, last);
            if self.majority.had(self.target, last) {
                self.told.gather(sent).await;
            }
        }
        Ok(answer)
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, Member, RaftError<u64, InstallSnapshotError>>>
    {
        let addr = self.addr();
        let reminding = remind(&self.peers, &addr, self.target, rpc.vote);
        let covered = rpc.meta.last_log_id.map_or(0, |last| last.index);
        self.peers.needed.sending(self.target, covered, option.hard_ttl());
        let answer = tokio::select! {
            // Polled first: a heartbeat goes before each piece, however fast these are.
            biased;
            never = reminding => match never {},
            answer = self.send(Method::InstallSnapshot, RPCTypes::InstallSnapshot, rpc, &option) => answer,
        };
        self.peers.needed.sent(self.target, covered);
        answer
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, Member, RaftError<u64>>> {
        self.send(Method::Vote, RPCTypes::Vote, rpc, &option).await
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(BACKOFF))
    }
}

//! openraft's network: entries, votes and snapshots for one peer.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::injected_faults::{self, Bug};
use openraft::Snapshot;
use openraft::error::{
    Fatal, Infallible, InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError,
    ReplicationClosed, StreamingError, Unreachable,
};
use openraft::network::snapshot_transport::{Chunked, SnapshotTransport};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout};
use tonic::{Code, Status};
use wal::Wal;

use super::method::Method;
use super::peers::{Peers, exchange};
use super::received::Received;
use crate::log_types::Vote;
use crate::member::Member;
use crate::type_config::TypeConfig;
use crate::write_path::commit_notices::{CommitInterest, FollowerNotices};
use crate::write_path::quorum_progress::QuorumProgress;
use crate::write_path::unsynced::Unsynced;

/// Delay before an unreachable peer is tried again.
const BACKOFF: Duration = Duration::from_millis(150);
/// A voter syncs its vote first, which a slow disk takes long for. The election is over after this time.
const VOTE_LIMIT: Duration = Duration::from_secs(10);

pub(super) type Failure<E = Infallible> = RPCError<u64, Member, RaftError<u64, E>>;
pub(super) type Appended = Result<AppendEntriesResponse<u64>, Failure>;

/// Makes a client per peer, as openraft asks for it.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Arc<Peers>,
    pub(crate) wal: Wal,
    pub(crate) unsynced: Arc<Unsynced>,
    pub(crate) interest: Arc<CommitInterest>,
    pub(crate) majority: Arc<QuorumProgress>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, id: u64, node: &Member) -> PeerClient {
        let (peers, received) = (Arc::clone(&self.peers), self.peers.received.get(id));
        PeerClient {
            peer: Peer { peers, id, addr: node.rpc_addr.clone(), received },
            notices: FollowerNotices::new(Arc::clone(&self.interest)),
            network: self.clone(),
        }
    }
}

/// Another server. Calls to it last for as long as their connection does.
pub(super) struct Peer {
    pub(super) peers: Arc<Peers>,
    pub(super) id: u64,
    /// Its address in the membership.
    addr: String,
    pub(super) received: Arc<Received>,
}

impl Peer {
    pub(super) fn address(&self) -> String {
        self.peers.address_of(self.id, &self.addr)
    }

    pub(super) async fn append(&self, method: Method, append: AppendEntriesRequest<TypeConfig>) -> Appended {
        let answer = self.send_as_leader(append.vote, method, append).await?;
        if !matches!(answer, AppendEntriesResponse::HigherVote(_)) {
            self.peers.links.note(self.id, |events| &mut events.confirmed);
        }
        Ok(answer)
    }

    pub(super) async fn send_as_leader<R: DeserializeOwned, E: std::error::Error + DeserializeOwned>(
        &self,
        vote: Vote,
        method: Method,
        body: impl Serialize,
    ) -> Result<R, Failure<E>> {
        if !self.peers.may_send(self.id, &vote) {
            tokio::time::sleep(BACKOFF).await;
            return Err(failure(&Status::aborted("this server has given up the leadership")));
        }
        self.send(method, body).await
    }

    async fn send<R: DeserializeOwned, E: std::error::Error + DeserializeOwned>(
        &self,
        method: Method,
        body: impl Serialize,
    ) -> Result<R, Failure<E>> {
        let addr = self.address();
        let answer: Result<Result<R, _>, _> = exchange(&self.peers, &addr, self.id, method, body).await;
        let answer = answer.map_err(|status| {
            tracing::debug!(peer = self.id, addr, %status, "a peer did not answer");
            self.peers.silent_at(self.id, &addr);
            failure(&status)
        })?;
        answer.map_err(|error| RPCError::RemoteError(RemoteError::new(self.id, error)))
    }
}

fn failure<E: std::error::Error>(status: &Status) -> Failure<E> {
    match status.code() {
        Code::Unavailable | Code::FailedPrecondition | Code::InvalidArgument => {
            RPCError::Unreachable(Unreachable::new(status))
        }
        _ => RPCError::Network(NetworkError::new(status)),
    }
}

async fn within<T>(limit: Duration, call: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    timeout(limit, call).await.map_err(|late| NetworkError::new(&late))?
}

/// One peer as openraft sees it.
pub(crate) struct PeerClient {
    peer: Peer,
    notices: FollowerNotices,
    network: Network,
}

impl Drop for PeerClient {
    fn drop(&mut self) {
        self.network.majority.forget(self.peer.id);
    }
}

impl RaftNetwork<TypeConfig> for PeerClient {
    async fn append_entries(
        &mut self,
        mut rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Appended {
        let Network { peers, wal, unsynced, majority, .. } = &self.network;
        if !self.notices.admit(&mut rpc).await {
            // The skipped message had no entries, so the follower would have accepted it.
            return Ok(AppendEntriesResponse::Success);
        }
        if let Some(committed) = rpc.leader_commit {
            // A follower applies and serves a commit at once, so the entry must be on this disk first. No heartbeat is
            // sent meanwhile, so the followers replace a leader whose disk has stalled.
            let written = unsynced.written(committed.index).await;
            written.map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
            // Record the commit before sending it, so that no follower is ahead of `announced`.
            peers.announced.fetch_max(committed.index + 1, Ordering::AcqRel);
        }
        let last = rpc.entries.last().map(|entry| entry.log_id.index);
        let sent = Instant::now();
        let answer = match injected_faults::is_active(Bug::AppendTimeLimit) {
            true => Box::pin(within(option.hard_ttl(), self.peer.send_entries(wal, rpc))).await?,
            false => self.peer.send_entries(wal, rpc).await?,
        };
        self.notices.answered();
        if let (AppendEntriesResponse::Success, Some(last)) = (&answer, last) {
            peers.needed.after_index(self.peer.id, last);
            if majority.arrived_after_quorum(self.peer.id, last) {
                self.notices.gather(sent).await;
            }
        }
        Ok(answer)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<TypeConfig>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<TypeConfig, Fatal<u64>>> {
        if self.peer.has_snapshot(vote, snapshot.meta.last_log_id).await {
            return Ok(SnapshotResponse::new(vote));
        }
        Chunked::send_snapshot(self, vote, snapshot, cancel, option).await
    }

    async fn install_snapshot(
        &mut self,
        chunk: InstallSnapshotRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failure<InstallSnapshotError>> {
        self.peer.send_chunk(chunk).await
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _option: RPCOption,
    ) -> Result<VoteResponse<u64>, Failure> {
        within(VOTE_LIMIT, self.peer.send(Method::Vote, rpc)).await
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(BACKOFF))
    }
}

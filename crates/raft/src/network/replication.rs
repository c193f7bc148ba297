//! openraft's network: entries, votes and snapshots for one peer.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::error::{
    InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RPCTypes, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use tonic::{Code, Status};

use crate::member::Member;
use crate::network::method::Method;
use crate::network::peers::{Peers, call};
use crate::network::snapshot_heartbeat::send_heartbeats;
use crate::type_config::TypeConfig;
use crate::write_path::commit_notices::{CommitInterest, FollowerNotices};
use crate::write_path::quorum_progress::QuorumProgress;
use crate::write_path::unsynced::Unsynced;

/// Delay before an unreachable peer is tried again.
const BACKOFF: Duration = Duration::from_millis(150);

/// Makes a client per peer, as openraft asks for it.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Arc<Peers>,
    pub(crate) unsynced: Arc<Unsynced>,
    pub(crate) interest: Arc<CommitInterest>,
    pub(crate) majority: Arc<QuorumProgress>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, node: &Member) -> PeerClient {
        PeerClient {
            peers: Arc::clone(&self.peers),
            unsynced: Arc::clone(&self.unsynced),
            notices: FollowerNotices::new(Arc::clone(&self.interest)),
            majority: Arc::clone(&self.majority),
            target,
            addr: node.rpc_addr.clone(),
        }
    }
}

/// One peer as openraft sees it.
pub(crate) struct PeerClient {
    peers: Arc<Peers>,
    unsynced: Arc<Unsynced>,
    notices: FollowerNotices,
    majority: Arc<QuorumProgress>,
    target: u64,
    addr: String,
}

type Failure<E> = RPCError<u64, Member, RaftError<u64, E>>;

impl PeerClient {
    /// The address that the peer last reported, or else the one in the membership.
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
                tracing::debug!(target_id = self.target, addr, %status, "a peer is unreachable");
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
        if !self.notices.admit(&mut rpc).await {
            // The skipped message had no entries, so the follower would have accepted it.
            return Ok(AppendEntriesResponse::Success);
        }
        if let Some(committed) = rpc.leader_commit {
            // A follower applies and serves a commit at once, so the entry must be on this disk first.
            let written = self.unsynced.written(committed.index).await;
            written.map_err(|error| RPCError::Network(NetworkError::new(&error)))?;
            // Record the commit before sending it, so that no follower is ahead of `announced`.
            self.peers.announced.fetch_max(committed.index + 1, Ordering::AcqRel);
        }
        let last = rpc.entries.last().map(|entry| entry.log_id.index);
        let sent = Instant::now();
        let answer = self.send(Method::AppendEntries, RPCTypes::AppendEntries, rpc, &option).await?;
        self.notices.answered();
        if let (AppendEntriesResponse::Success, Some(last)) = (&answer, last) {
            self.peers.needed.sent(self.target, last);
            if self.majority.arrived_after_quorum(self.target, last) {
                self.notices.gather(sent).await;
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
        let heartbeats = send_heartbeats(&self.peers, &addr, self.target, rpc.vote);
        let covered = rpc.meta.last_log_id.map_or(0, |last| last.index);
        self.peers.needed.sending(self.target, covered, option.hard_ttl());
        let answer = tokio::select! {
            // Biased, so that a heartbeat precedes every chunk.
            biased;
            never = heartbeats => match never {},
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

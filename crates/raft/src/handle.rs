//! The handle through which a server proposes, reads, watches and manages members.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use disk::host;
use model::FeatureLevel;
use model::injected_faults::{self, Bug};
use openraft::rt::WatchReceiver;
use proto::v1::raft_server::RaftServer;
use snapshot_file::SavedSnapshot;
use state::{Envelope, State};
use tokio::sync::watch;

use crate::bootstrap::greet;
use crate::feature_level::{self, LevelError};
use crate::following::Follower;
use crate::identity::RECOVERED;
use crate::inner::Inner;
use crate::leadership::{Leadership, members_of};
use crate::member::Member;
use crate::membership;
use crate::membership::MemberError;
use crate::network::MESSAGE_BYTES;
use crate::proposal::{Committed, ProposeError};
use crate::read::ReadError;
use crate::service::RaftService;
use crate::stats::Stats;
use crate::subscription::Subscription;

/// How long each part of a shutdown may take.
const STOP_LIMIT: Duration = Duration::from_secs(3);

/// A server's consensus core. Clones share it.
#[derive(Clone)]
pub struct Raft {
    pub(crate) inner: Arc<Inner>,
}

impl Raft {
    /// This server's raft id, minted with its data directory.
    pub fn server_id(&self) -> u64 {
        self.inner.me.id
    }

    /// The cluster's id as client agents know it; `None` until this server is part of one.
    pub fn cluster_id(&self) -> Option<String> {
        self.inner.identity.cluster_id()?.split(RECOVERED).next().map(str::to_owned)
    }

    /// Changes whenever the state may have gone back: with a restored snapshot, and with `peers.json`. Empty at first.
    pub fn epoch(&self) -> String {
        let id = self.inner.identity.cluster_id().unwrap_or_default();
        let recoveries = id.find(RECOVERED).map_or("", |at| &id[at..]);
        self.state().epoch().map(|restore| restore.0.to_string()).unwrap_or_default() + recoveries
    }

    /// Introduces this server to the one at `address`. The one that has no cluster then joins the other's, or they form one.
    ///
    /// # Errors
    /// Why they cannot be of one cluster, or why the other does not answer.
    pub async fn join(&self, address: &str) -> Result<(), String> {
        let (inner, address) = (Arc::clone(&self.inner), address.to_owned());
        let greeted = self.inner.thread.spawn(async move { greet::introduce(&inner, address).await });
        greeted.await.map_err(|error| error.to_string())?
    }

    /// The members; before there are any, this server and those that it has heard of.
    pub fn servers(&self) -> Vec<Member> {
        let members = self.members();
        if !members.is_empty() {
            return members;
        }
        self.inner.known.members().into_iter().chain([self.inner.me.clone()]).collect()
    }

    /// The gRPC service that peers call, to be mounted on every listener.
    pub fn service(&self) -> RaftServer<RaftService> {
        RaftServer::new(RaftService::new(Arc::clone(&self.inner)))
            .max_decoding_message_size(MESSAGE_BYTES)
            .max_encoding_message_size(MESSAGE_BYTES)
    }

    /// Serves raft requests on a [`proto::peer_connection`].
    pub fn serve_connection(&self, peer: transport::Stream) {
        RaftService::new(Arc::clone(&self.inner)).serve_connection(peer);
    }

    /// The newest state here. Not linearizable by itself: see [`Raft::read_barrier`].
    pub fn state(&self) -> Arc<State> {
        self.inner.machine.publisher.state()
    }

    /// The time since this server heard from the leader, or since its start. A leader returns zero during its lease,
    /// and after it the time since a majority answered, because the others may have a new leader before it gives way.
    pub fn last_contact(&self) -> Duration {
        // The core's own figure stands still while the core waits for its disk.
        let since = self.inner.contact.elapsed();
        let alone =
            self.inner.core.metrics().borrow_watched().membership_config.membership().voter_ids().count()
                == 1;
        let lease = Duration::from_millis(self.inner.options.election_max_ms);
        if self.inner.leads() && (alone || since <= lease) { Duration::ZERO } else { since }
    }

    /// The time limit for a small call to a member: `on_a_lan`, and what the slowest link to one needs beyond that.
    pub fn stretched(&self, on_a_lan: Duration) -> Duration {
        self.inner.peers.links.stretched(on_a_lan)
    }

    /// How the other members follow this server; empty unless it leads.
    pub fn followers(&self) -> Vec<Follower> {
        if self.inner.leads() { self.inner.followers.lock().clone() } else { Vec::new() }
    }

    /// The newest state, and every change of it.
    pub fn watch_state(&self) -> watch::Receiver<Arc<State>> {
        self.inner.machine.publisher.watch_state()
    }

    /// Proposes a command and waits until it is applied here. Never forwards, never tries twice.
    ///
    /// # Errors
    /// See [`ProposeError`]; only `Unknown` leaves open whether it happened.
    pub async fn propose(&self, envelope: Envelope) -> Result<Committed, ProposeError> {
        if self.inner.is_stopping() {
            return Err(ProposeError::Stopped);
        }
        if !self.inner.leads() || self.inner.peers.is_handing_over() {
            return Err(ProposeError::NotLeader);
        }
        if self.inner.wal.is_space_low() {
            return Err(ProposeError::DiskFull);
        }
        self.inner.proposer.propose(envelope).await
    }

    /// Waits until this server has applied every write that any server acknowledged before the call. Returns the
    /// state's index.
    ///
    /// # Errors
    /// See [`ReadError`]. Nothing was changed; it may be tried again.
    pub async fn read_barrier(&self) -> Result<u64, ReadError> {
        self.read_barrier_within(Duration::MAX).await
    }

    /// Like [`Raft::read_barrier`], for a caller that can turn to the leader instead.
    ///
    /// # Errors
    /// [`ReadError::Behind`] if this server needs longer than `catching_up` once the leader has answered.
    pub async fn read_barrier_within(&self, catching_up: Duration) -> Result<u64, ReadError> {
        if self.inner.peers.is_handing_over() {
            return Err(ReadError::NoLeader);
        }
        if injected_faults::is_active(Bug::ReadWithoutBarrier) {
            return Ok(self.state().index());
        }
        self.inner.reads.barrier(self.inner.machine.publisher.progress(), catching_up).await
    }

    /// Watches the leadership.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Batches of events without gaps, from the state that is newest now. With more than `capacity`
    /// batches waiting the subscription ends.
    pub fn subscribe(&self, capacity: usize) -> Subscription {
        self.inner.machine.publisher.subscribe(capacity)
    }

    /// Every server of the cluster, by id, as this server knows the membership.
    pub fn members(&self) -> Vec<Member> {
        members_of(&self.inner.core.metrics().borrow_watched())
    }

    /// The same from the core itself, because right after the start it has not published its membership yet.
    pub async fn stored_members(&self) -> Vec<Member> {
        let read = self.inner.core.with_raft_state(|state| {
            Vec::from_iter(
                state.membership_state.effective().membership().nodes().map(|(_, member)| member.clone()),
            )
        });
        read.await.unwrap_or_default()
    }

    /// The names of the members that last reported a level below `level`, sorted.
    pub fn members_below(&self, level: FeatureLevel) -> Vec<String> {
        feature_level::members_below(&self.inner, level)
    }

    /// Checks that every member, voter or learner, knows `level`, and admits no server without it for the rest of the
    /// term. The leader may then propose `RaiseFeatureLevel`. Takes up to three seconds.
    ///
    /// # Errors
    /// See [`LevelError`]. Nothing was changed; it may be tried again.
    pub async fn agree_on_level(&self, level: FeatureLevel) -> Result<(), LevelError> {
        feature_level::agree(&self.inner, level).await
    }

    /// Removes a server from the cluster for good. Only the leader can.
    ///
    /// # Errors
    /// See [`MemberError`].
    pub async fn remove_member(&self, id: u64) -> Result<(), MemberError> {
        membership::remove(&self.inner, id).await
    }

    /// Takes a server that is gone out of the membership; should it come back, it joins again. Only the leader can.
    ///
    /// # Errors
    /// See [`MemberError`].
    pub async fn drop_member(&self, id: u64) -> Result<(), MemberError> {
        membership::drop_member(&self.inner, id).await
    }

    /// Takes this server out of the membership until its next start. Call it just before the shutdown.
    ///
    /// # Errors
    /// It is the last voter, or no leader has agreed within 20 s.
    pub async fn depart(&self) -> Result<(), MemberError> {
        crate::depart::depart(&self.inner).await
    }

    /// Transfers the leadership to another voter. Only the leader can. Writes pause for about a second.
    ///
    /// # Errors
    /// See [`MemberError`].
    pub async fn transfer_leadership(&self, to: u64) -> Result<(), MemberError> {
        crate::transfer::transfer(&self.inner, to).await
    }

    /// Builds a snapshot now; it is done when [`Stats::snapshot_log_index`] has moved.
    ///
    /// # Errors
    /// [`ReadError::Stopped`] when the server stops.
    pub async fn take_snapshot(&self) -> Result<(), ReadError> {
        self.inner.core.trigger().snapshot().await.map_err(|_fatal| ReadError::Stopped)
    }

    /// Writes the local state to an anonymous file, with the cluster's id and the result of `sealed_keys`. Call
    /// [`Raft::read_barrier`] first for a linearizable backup.
    ///
    /// # Errors
    /// An error of the file system or of `sealed_keys`.
    pub async fn save_snapshot(
        &self,
        now_ns: i64,
        sealed_keys: impl FnOnce(&State) -> std::io::Result<Vec<String>> + Send + 'static,
    ) -> std::io::Result<SavedSnapshot> {
        let (machine, cluster) = (Arc::clone(&self.inner.machine), self.cluster_id());
        host::blocking(move || machine.save(cluster, now_ns, sealed_keys))
            .await
            .map_err(std::io::Error::other)?
    }

    /// True when the log waits for room, or the disk has less than the smallest segment takes.
    pub fn is_disk_full(&self) -> bool {
        let options = &self.inner.options;
        let room = options.disk().free_bytes(&options.raft_dir());
        self.inner.wal.is_space_low() || room.is_ok_and(|bytes| bytes < 1 << 20)
    }

    pub fn stats(&self) -> Stats {
        self.inner.stats()
    }

    /// Stops the core, finishes queued writes and closes the files. Proposals in flight end as unknown.
    pub async fn shutdown(&self) {
        let inner = &self.inner;
        if inner.stopping.swap(true, Ordering::AcqRel) {
            return;
        }
        for task in inner.tasks.lock().drain(..) {
            task.abort();
        }
        // A core that hangs in a sync ends once the log is closed.
        if tokio::time::timeout(STOP_LIMIT, inner.core.shutdown()).await.is_err() {
            tracing::warn!("the raft core did not stop in time");
        }
        let (closed, done) = tokio::sync::oneshot::channel();
        inner.wal.close(Box::new(move |result| drop(closed.send(result))));
        if tokio::time::timeout(STOP_LIMIT, done).await.is_err() {
            tracing::warn!("the log did not close in time");
        }
        let machine = Arc::clone(&inner.machine);
        if host::blocking(move || machine.tables.close()).await.is_err() {
            tracing::warn!("the tables could not be closed");
        }
        inner.identity.release();
        inner.thread.end();
    }
}

#[cfg(feature = "simulation")]
impl Raft {
    /// Handles a message that the simulated network delivered.
    ///
    /// # Errors
    /// The service's refusal.
    pub async fn receive(
        &self,
        method: crate::simulation::Method,
        payload: proto::v1::Payload,
    ) -> Result<proto::v1::Payload, tonic::Status> {
        RaftService::new(Arc::clone(&self.inner)).receive(method, payload).await
    }
}

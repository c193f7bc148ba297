//! A server's use cases, which validate requests, generate ids, propose commands and read state.
//!
//! Each subject has a folder, which `ARCHITECTURE.md` lists. No route, handler or page is known here: the crate `server`
//! has those.

pub mod access;
pub mod attention;
pub mod backups;
pub mod ingress;
pub mod jobs;
pub mod keys;
pub mod leader;
pub mod machines;
pub mod metrics;
pub mod nodes;
pub mod operations;
pub mod options;
mod parts;
pub mod policies;
pub(crate) mod regions;
pub mod requests;
pub mod servers;
pub mod services;
mod tasks;
pub mod volumes;

use std::sync::{Arc, Weak};
use std::time::Duration;

use controllers::leader::Now;
use raft::{Committed, Leadership, ProposeError, Raft};
use runtime::{Clock, Metrics, Mint};
use state::{Command, Envelope, Outcome, State, Urgency};
use tokio::sync::watch::{Receiver, Sender};

pub use self::parts::{
    Access, Acls, Attentions, Backups, Csi, Identities, Ingress, Jobs, Keys, Logins, Machines, Mesh, Nodes,
    Notifier, Policies, Regions, Requests, Servers, Services, Variables,
};
use crate::keys::keystore::Keystore;
use crate::leader::liveness::Liveness;
use crate::leader::locks::Locks;
use crate::nodes::sessions::Sessions;
use crate::options::Options;
use crate::requests::error::ApiError;
use crate::requests::events::Events;
pub use crate::requests::limits::{Limits, SearchLimits};
use crate::requests::watch::TableWatch;

/// The shared state of a server, available to every request.
pub struct App {
    /// See [`App::shared`].
    itself: Weak<App>,
    pub options: Options,
    pub raft: Raft,
    pub leadership: Receiver<Leadership>,
    pub clock: Clock,
    /// When this server started, ns since 1970.
    pub started_ns: i64,
    pub mint: Mint,
    pub metrics: &'static Metrics,
    pub tables: TableWatch,
    pub sessions: Sessions,
    pub machine_addresses: nodes::addresses::MachineAddresses,
    ingress: ingress::Cache,
    pub short_names: services::short_names::Listings,
    doubts: nodes::copies::Doubts,
    notes: attention::Notes,
    refused_tokens: attention::RefusedTokens,
    /// See [`Machines::own_ca_pin`].
    own_ca_pin: parking_lot::Mutex<String>,
    pub peers: requests::peers::Peers,
    health: servers::health::Health,
    backup_notes: backups::notes::BackupNotes,
    federation: regions::Federation,
    callers: access::Cache,
    freshness: access::Freshness,
    parsed_policies: Arc<policies::Cache>,
    pub long_work: requests::long_work::LongWork,
    pub answer_memory: Arc<requests::answer_memory::AnswerMemory>,
    pub keystore: Arc<Keystore>,
    pub events: Events,
    pub leader: LeaderState,
    /// Held while a snapshot is being restored.
    pub(crate) restoring: tokio::sync::Mutex<()>,
    /// Held from the check of a change to the mesh until it is applied.
    changing_mesh: tokio::sync::Mutex<()>,
    /// Held from the check of a removal until it is applied, so that two removals cannot break the quorum together.
    removing_machine: tokio::sync::Mutex<()>,
}

/// What requests share with the tasks in `leader`. Every server has it, and only the leader's is in use.
pub struct LeaderState {
    pub locks: Locks,
    pub workers: Sender<servers::workers::Workers>,
    pub liveness: Liveness,
    pub(crate) backlog: jobs::backlog::Backlog,
    /// The last raft term in which this server, as the leader, has tried to raise the feature level.
    pub(crate) level_tried_in: Sender<u64>,
    pub replication: parking_lot::Mutex<api::replication::ReplicationStatus>,
    /// Why the last scheduled backup failed; empty if it did not.
    pub backup_failure: parking_lot::Mutex<String>,
    /// The deployments that are blocked because another region has failed, when the regions were last asked.
    pub(crate) failed_elsewhere: parking_lot::Mutex<Vec<model::id::DeploymentId>>,
    /// For the metrics, which must not read every allocation.
    pub(crate) findings: parking_lot::Mutex<controllers::attention::AllFindings>,
}

/// Why a command failed or has an unknown outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// This server is not the leader. The command was not applied.
    #[error("not the leader")]
    NotLeader,
    /// The proposal queue is full. The command was not applied.
    #[error("too many requests are waiting to be committed")]
    Busy,
    /// The scheduler is too far behind for a new job. The command was not applied.
    #[error("too many evaluations are waiting for the scheduler; the limit is server.eval_backlog_limit")]
    Backlog,
    /// The command may have been applied.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// The command was not applied, and a retry will not help.
    #[error("{0}")]
    Refused(String),
    /// The leader could not write the command. Another server may lead in a moment.
    #[error("{}", ProposeError::DiskFull)]
    DiskFull,
    /// A node was not registered, because its id is known with another secret.
    #[error("{}", state::Refusal::WrongNodeSecret)]
    WrongNodeSecret,
}

impl From<ProposeError> for CommandError {
    fn from(error: ProposeError) -> Self {
        match error {
            // The next leader takes what one that stops has not.
            ProposeError::NotLeader | ProposeError::Stopped => CommandError::NotLeader,
            ProposeError::Full => CommandError::Busy,
            ProposeError::DiskFull => CommandError::DiskFull,
            ProposeError::Unknown(why) => CommandError::Unknown(why),
            ProposeError::TooLarge { .. } => CommandError::Refused(error.to_string()),
        }
    }
}

impl From<CommandError> for ApiError {
    fn from(error: CommandError) -> Self {
        match error {
            CommandError::NotLeader => ApiError::NotLeader,
            CommandError::Busy => ApiError::Busy,
            CommandError::Backlog => ApiError::try_later(error.to_string()),
            CommandError::Unknown(why) => ApiError::OutcomeUnknown(why),
            CommandError::Refused(text) => ApiError::Internal(text),
            CommandError::DiskFull => {
                ApiError::Internal(error.to_string()).with_code(model::ErrorCode::NotCarriedOut)
            }
            CommandError::WrongNodeSecret => ApiError::Refused(error.to_string()),
        }
    }
}

impl App {
    pub fn new(options: Options, raft: Raft) -> Arc<App> {
        let state = raft.state();
        Arc::new_cyclic(|itself| App {
            itself: itself.clone(),
            leadership: raft.leadership(),
            clock: Clock::among_peers(Duration::from_secs(
                model::condition::CLOCK_OFF_SECONDS.unsigned_abs(),
            )),
            started_ns: Clock::system().now_ns(),
            mint: Mint::random(),
            metrics: Metrics::global(),
            tables: TableWatch::new(&state),
            sessions: Sessions::default(),
            machine_addresses: Default::default(),
            ingress: Default::default(),
            short_names: Default::default(),
            doubts: nodes::copies::Doubts::default(),
            notes: attention::Notes::default(),
            refused_tokens: attention::RefusedTokens::default(),
            own_ca_pin: parking_lot::Mutex::default(),
            peers: requests::peers::Peers::new(options.raft.transport.clone()),
            health: servers::health::Health::default(),
            backup_notes: backups::notes::BackupNotes::default(),
            federation: regions::Federation::default(),
            callers: access::Cache::default(),
            freshness: access::Freshness::default(),
            parsed_policies: Arc::default(),
            long_work: requests::long_work::LongWork::for_this_machine(options.acl.enabled),
            answer_memory: requests::answer_memory::AnswerMemory::with_caches(options.limits.answer_memory),
            events: Events::new(options.limits.event_buffer.unwrap_or(0)),
            keystore: Arc::new(Keystore::new(options.keystore_dir.clone())),
            leader: LeaderState {
                locks: Locks::default(),
                workers: Sender::new(servers::workers::Workers::new(options.workers)),
                liveness: Liveness::new(raft.server_id()),
                backlog: jobs::backlog::Backlog::new(options.limits.eval_backlog_max),
                level_tried_in: Sender::new(0),
                replication: parking_lot::Mutex::default(),
                backup_failure: parking_lot::Mutex::default(),
                failed_elsewhere: parking_lot::Mutex::default(),
                findings: parking_lot::Mutex::default(),
            },
            restoring: tokio::sync::Mutex::default(),
            changing_mesh: tokio::sync::Mutex::default(),
            removing_machine: tokio::sync::Mutex::default(),
            options,
            raft,
        })
    }

    /// For a handle whose work outlives its call.
    #[expect(clippy::expect_used, reason = "an app exists only in its Arc, so a borrowed one is alive")]
    pub(crate) fn shared(&self) -> Arc<App> {
        self.itself.upgrade().expect("the app is alive")
    }

    /// The newest state that this server has applied.
    pub fn state(&self) -> Arc<State> {
        self.raft.state()
    }

    /// Waits until this server has applied a change of a table after `index`.
    pub async fn written_after(&self, index: u64) {
        self.tables.beyond(&state::Table::ALL, index).await;
    }

    /// True if this server knows which server leads.
    pub fn knows_leader(&self) -> bool {
        self.leadership.borrow().leader.is_some()
    }

    /// How many servers of its cluster this one knows, itself included.
    pub fn known_servers(&self) -> usize {
        self.raft.servers().len()
    }

    /// Introduces this server to another of its region, so that they form or share a cluster.
    ///
    /// # Errors
    /// Why they cannot be of one cluster, or why the other does not answer.
    pub async fn introduce_to(&self, address: &str) -> Result<(), String> {
        self.raft.join(address).await
    }

    /// True while this server leads and has caught up.
    pub fn leads(&self) -> bool {
        self.leadership.borrow().is_leader
    }

    /// Waits until this server has applied every acknowledged write, for a request that the leader could answer too.
    ///
    /// # Errors
    /// [`raft::ReadError::Behind`] if this is a follower that would need more than two seconds for that.
    pub async fn catch_up(&self) -> Result<u64, raft::ReadError> {
        let patience = if self.leads() { Duration::MAX } else { Duration::from_secs(2) };
        self.raft.read_barrier_within(patience).await
    }

    pub fn acls_enabled(&self) -> bool {
        self.options.acl.enabled
    }

    /// This instant on both of the server's clocks.
    pub fn now(&self) -> Now {
        Now { ticks_ns: self.clock.ticks().as_ns(), wall_ns: self.clock.now_ns() }
    }

    /// Monotonic milliseconds from an arbitrary origin. Used for timeouts and never stored.
    pub fn now_ms(&self) -> u64 {
        u64::try_from(self.clock.ticks().as_ns() / 1_000_000).unwrap_or(0)
    }

    /// Stamps a command with the time and trace context, and commits it. Fails on a follower.
    pub async fn propose(&self, command: Command) -> Result<Committed, CommandError> {
        if matches!(command, Command::RegisterJob { .. }) && self.state().table_index(state::Table::Jobs) == 0
        {
            // The last moment for that. Boxed, because this rare path would enlarge the future of every write.
            Box::pin(self.services().take_found_consul()).await;
        }
        let _admitted = match command.urgency() {
            Urgency::NewWork => {
                Some(self.leader.backlog.admit(|| self.state().index()).await.ok_or(CommandError::Backlog)?)
            }
            _ => None,
        };
        self.propose_despite_backlog(command).await
    }

    /// Like [`App::propose`], but does not wait for the scheduler, because the command may be what ends an overload.
    pub(crate) async fn propose_despite_backlog(&self, command: Command) -> Result<Committed, CommandError> {
        if !self.state().has_level(self.options.raft.feature_level) {
            // Boxed, because this rare path would otherwise enlarge the future of every write.
            Box::pin(self.servers().check_servers_read(&command)).await?;
        }
        let envelope =
            Envelope { trace: runtime::trace::current_traceparent(), now_ns: self.clock.now_ns(), command };
        let committed = self.raft.propose(envelope).await?;
        if committed.outcome == Outcome::Internal {
            tracing::error!(index = committed.index, "command skipped: applying it panicked");
            return Err(CommandError::Refused("internal error: the command changed nothing".to_owned()));
        }
        Ok(committed)
    }

    /// A random seed from which `apply` derives ids when their number is not known in advance.
    pub fn seed(&self) -> state::Seed {
        state::Seed(self.mint.uuid())
    }
}

//! The options of the consensus core.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use disk::Disk;
use model::FeatureLevel;
use tokio::task::JoinHandle;
use wal::{FatalHook, SyncHook};

/// Options of [`crate::start`]. Times are milliseconds, sizes bytes.
#[derive(Clone)]
pub struct Options {
    /// Directory of this server; raft keeps to `data_dir/raft`.
    pub data_dir: PathBuf,
    /// Name of this server, unique in its region.
    pub name: String,
    pub region: String,
    pub datacenter: String,
    /// `ip:port` where the others reach its gRPC service.
    pub rpc_advertise: String,
    /// `ip:port` where its HTTP API is reached.
    pub http_advertise: String,
    /// Opens the connections to the others.
    pub transport: transport::Transport,
    pub version: String,
    /// The highest level that this server reports to know. At most [`FeatureLevel::KNOWN`].
    pub feature_level: FeatureLevel,
    /// The redundancy zone; empty for none.
    pub zone: String,
    /// This server votes only if the cluster would otherwise have fewer than three voters.
    pub abstains: bool,
    /// A second server gets no vote until a third has joined. All servers of a cluster must agree on this.
    pub waits_for_third: bool,
    /// How many servers form the cluster: 1 forms at once, 0 only ever joins.
    pub bootstrap_expect: usize,
    /// Seeds: ip or name, with or without port. 4648 is understood as 4647.
    pub retry_join: Vec<String>,
    /// Interval of the leader's heartbeats.
    pub heartbeat_ms: u64,
    /// The time that a candidate has to announce itself. The difference to `election_max_ms` is the range of the random
    /// election delay.
    pub election_min_ms: u64,
    /// The leader's lease: how long followers wait for a silent leader. Links with delay add to all three.
    pub election_max_ms: u64,
    /// Size of a log segment; the first one is at most 1 MiB.
    pub segment_bytes: u64,
    /// Log payloads kept in memory for slow followers.
    pub log_cache_bytes: usize,
    /// A snapshot is taken after this many log entries.
    pub snapshot_after_entries: u64,
    /// Entries kept behind a snapshot, so that a short absence needs no snapshot.
    pub keep_entries: u64,
    /// Commands of one urgency that may wait to be proposed; beyond it [`crate::ProposeError::Full`].
    pub queue_commands: usize,
    /// How long a proposal may take before its outcome is called unknown, beside the time of transfers to followers.
    pub propose_timeout_ms: u64,
    /// How long a read may wait for its read point.
    pub read_timeout_ms: u64,
    /// How long opening the table store may take before it is set aside.
    pub tables_deadline_ms: u64,
    /// While this file exists, log syncs wait. For tests of what is acknowledged.
    pub sync_gate: Option<PathBuf>,
    /// Called before each log sync.
    pub sync_hook: Option<SyncHook>,
    /// Without it nothing is synced to disk: for `-dev` only.
    pub durable: bool,
    /// Called when continuing is unsafe. The default logs and exits with code 70.
    pub fatal: FatalHook,
    /// Disk and network of a simulation, in place of the system's.
    #[cfg(feature = "simulation")]
    pub simulated: Option<crate::simulation::Simulated>,
}

impl Options {
    /// Where raft keeps its files.
    pub fn raft_dir(&self) -> PathBuf {
        self.data_dir.join("raft")
    }

    pub(crate) fn disk(&self) -> Disk {
        #[cfg(feature = "simulation")]
        if let Some(simulated) = &self.simulated {
            return Disk::Simulated(simulated.disk.clone());
        }
        Disk::Real
    }
}

impl Default for Options {
    fn default() -> Options {
        Options {
            data_dir: PathBuf::new(),
            name: String::new(),
            region: "global".into(),
            datacenter: "dc1".into(),
            rpc_advertise: String::new(),
            http_advertise: String::new(),
            transport: transport::Transport::default(),
            version: String::new(),
            feature_level: FeatureLevel::KNOWN,
            zone: String::new(),
            abstains: false,
            waits_for_third: false,
            bootstrap_expect: 0,
            retry_join: Vec::new(),
            heartbeat_ms: 100,
            election_min_ms: 300,
            election_max_ms: 600,
            segment_bytes: 64 << 20,
            log_cache_bytes: 64 << 20,
            snapshot_after_entries: 20_000,
            keep_entries: 2_000,
            queue_commands: 8_192,
            propose_timeout_ms: 15_000,
            read_timeout_ms: 10_000,
            tables_deadline_ms: 60_000,
            sync_gate: None,
            sync_hook: None,
            durable: true,
            fatal: exit_on_fatal(),
            #[cfg(feature = "simulation")]
            simulated: None,
        }
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("data_dir", &self.data_dir)
            .field("name", &self.name)
            .field("region", &self.region)
            .field("rpc_advertise", &self.rpc_advertise)
            .field("bootstrap_expect", &self.bootstrap_expect)
            .field("retry_join", &self.retry_join)
            .field("durable", &self.durable)
            .finish_non_exhaustive()
    }
}

impl Options {
    /// Starts a task that this server cannot do without. Its panic is fatal.
    pub(crate) fn spawn_vital(
        &self,
        name: &'static str,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> JoinHandle<()> {
        let (fatal, work) = (Arc::clone(&self.fatal), runtime::task::caught(name, Box::pin(work)));
        disk::host::spawn(async move {
            work.await.unwrap_or_else(|| fatal(&format!("the task {name} has panicked")))
        })
    }
}

/// The exit code is sysexits' "internal software error"; a supervisor starts the process again.
fn exit_on_fatal() -> FatalHook {
    Arc::new(|reason| {
        tracing::error!(reason, "exiting, because continuing is unsafe");
        std::process::exit(70);
    })
}

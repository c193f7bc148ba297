//! The state that the agent's HTTP handlers share.

use std::path::PathBuf;
use std::sync::Arc;

use drivers::Drivers;
use tokio_util::sync::CancellationToken;

use crate::alloc::registry::AllocRegistry;
use crate::api::stats;
use crate::node::access::Access;
use crate::node::live::LiveNode;
use crate::node::store::Store;
use crate::task::config::ConfigInputs;
use crate::task::counters::Tallies;

pub(crate) struct Responder {
    pub(crate) node_tokens: crate::node::tokens::NodeTokens,
    pub(crate) firmware: crate::node::firmware::Firmware,
    pub(crate) damaged_files: crate::node::damaged_files::DamagedFiles,
    pub(crate) mount_guard: Arc<crate::node::mount_guard::MountGuard>,
    pub(crate) node: Arc<LiveNode>,
    /// For commands that run inside a task.
    pub(crate) inputs: Arc<ConfigInputs>,
    pub(crate) access: Arc<Access>,
    pub(crate) tallies: Arc<Tallies>,
    pub(crate) inquiries: Arc<crate::task::templates::inquiries::Inquiries>,
    pub(crate) volumes: Arc<crate::node::volumes::Volumes>,
    pub(crate) registry: Arc<AllocRegistry>,
    pub(crate) drivers: Drivers,
    /// Whether `alloc exec` is allowed.
    pub(crate) remote_exec: bool,
    pub(crate) supervisor_exe: std::path::PathBuf,
    pub(crate) stream_budget: Option<Arc<dyn crate::options::StreamBudget>>,
    /// Persists dynamic node metadata.
    pub(crate) store: Store,
    /// Directory of all allocations.
    pub(crate) alloc_dir: PathBuf,
    /// The previous usage sample of each task.
    pub(crate) samples: stats::alloc::Samples,
    /// The previous sample of the host's CPU times.
    pub(crate) cpu_times: stats::host::CpuTimes,
    pub(crate) history: stats::history::History,
    /// Cached host statistics.
    pub(crate) host_stats: stats::recent::Recent<serde_json::Value>,
    /// Ends streaming responses at shutdown.
    pub(crate) cancel: CancellationToken,
}

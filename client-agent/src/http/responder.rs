//! What answers to requests are made from.

use std::path::PathBuf;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use crate::directory::Directory;
use crate::driver::Drivers;
use crate::host::Host;
use crate::stats;
use crate::store::Store;

/// Answers requests for the agent's own paths.
pub(crate) struct Responder {
    /// The machine.
    pub(crate) host: Arc<Host>,
    /// Its dynamic host volumes.
    pub(crate) volumes: crate::volumes::Volumes,
    /// The allocations.
    pub(crate) directory: Arc<Directory>,
    /// What runs commands beside tasks.
    pub(crate) drivers: Drivers,
    /// Whether it does so at all.
    pub(crate) remote_exec: bool,
    /// Where metadata of the node is kept.
    pub(crate) store: Store,
    /// Directory of all allocations.
    pub(crate) alloc_dir: PathBuf,
    /// Figures of tasks when they were last asked for.
    pub(crate) samples: stats::alloc::Samples,
    /// Times of processors when they were last asked for.
    pub(crate) cpu_times: stats::host::CpuTimes,
    /// The host's figures when they were last asked for.
    pub(crate) host_stats: stats::recent::Recent<serde_json::Value>,
    /// Ends answers that go on.
    pub(crate) cancel: CancellationToken,
}

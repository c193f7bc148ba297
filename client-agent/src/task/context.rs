//! The dependencies that the agent shares with all task runners.

use std::sync::Arc;

use runtime::Mint;
use tokio_util::sync::CancellationToken;

use crate::driver::Drivers;
use crate::driver::denied_users::UserRules;
use crate::host::Host;
use crate::signing::Signing;
use crate::store::Store;
use crate::task::hook::artifacts::ArtifactFetcher;
use crate::template_data::TemplateData;

pub(crate) struct TaskContext {
    pub(crate) host: Arc<Host>,
    pub(crate) answers: Arc<TemplateData>,
    pub(crate) signing: Arc<Signing>,
    pub(crate) store: Store,
    pub(crate) drivers: Drivers,
    pub(crate) users: UserRules,
    /// Where the agent's HTTP server listens, `host:port`.
    pub(crate) http_address: crate::api_client::ApiAddress,
    pub(crate) artifacts: ArtifactFetcher,
    pub(crate) templates: Arc<runtime::config::Template>,
    /// Draws random numbers.
    pub(crate) mint: Mint,
    /// Longest time between a kill signal and SIGKILL, ns.
    pub(crate) max_kill_timeout_ns: i64,
    /// Cancelled at agent shutdown. It stops runners, not task processes.
    pub(crate) cancel: CancellationToken,
}

impl TaskContext {
    /// A number in 0..1 for spreading delays.
    pub(crate) fn jitter(&self) -> f64 {
        self.mint.below(1 << 20) as f64 / f64::from(1 << 20)
    }
}

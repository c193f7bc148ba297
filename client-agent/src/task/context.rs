//! The dependencies that the agent shares with all task runners.

use std::sync::Arc;

use drivers::Drivers;
use drivers::denied_users::UserRules;
use runtime::Mint;
use tokio_util::sync::CancellationToken;

use super::config::ConfigInputs;
use super::consul_token::SharedSources;
use super::counters::Tallies;
use super::halt::Halts;
use crate::node::access::Access;
use crate::node::disk_watch::Probe;
use crate::node::live::LiveNode;
use crate::node::secret_plugins::SecretPlugins;
use crate::node::signing::Signing;
use crate::node::store::Store;
use crate::node::task_addresses::TaskAddresses;
use crate::node::volumes::Volumes;
use crate::peers::consul::Consul;
use crate::task::hook::artifacts::ArtifactFetcher;
use crate::task::template_data::TemplateData;

pub(crate) struct TaskContext {
    pub(crate) node: Arc<LiveNode>,
    pub(crate) inputs: Arc<ConfigInputs>,
    pub(crate) access: Arc<Access>,
    /// Counts of task starts and OOM kills.
    pub(crate) tallies: Arc<Tallies>,
    /// With the agent's own token.
    pub(crate) consul: Arc<Consul>,
    pub(crate) remotes: SharedSources,
    pub(crate) answers: Arc<TemplateData>,
    pub(crate) inquiries: Arc<super::templates::inquiries::Inquiries>,
    /// Tasks get the services of their namespace in `/etc/hosts`.
    pub(crate) short_names: bool,
    /// `None` unless DNS keeps namespaces apart.
    pub(crate) addresses: Option<Arc<TaskAddresses>>,
    pub(crate) signing: Arc<Signing>,
    pub(crate) secret_plugins: SecretPlugins,
    pub(crate) store: Store,
    pub(crate) disk: Probe,
    pub(crate) volumes: Arc<Volumes>,
    pub(crate) drivers: Drivers,
    pub(crate) users: UserRules,
    /// Where the agent's HTTP server listens, `host:port`.
    pub(crate) http_address: crate::peers::api_client::ApiAddress,
    pub(crate) artifacts: ArtifactFetcher,
    pub(crate) templates: Arc<config::Template>,
    /// Draws random numbers.
    pub(crate) mint: Mint,
    /// Longest time between a kill signal and SIGKILL, ns.
    pub(crate) max_kill_timeout_ns: i64,
    pub(crate) halts: Halts,
    /// Cancelled at agent shutdown. It stops runners, not task processes.
    pub(crate) cancel: CancellationToken,
}

impl TaskContext {
    /// A number in 0..1 for spreading delays.
    pub(crate) fn jitter(&self) -> f64 {
        self.mint.below(1 << 20) as f64 / f64::from(1 << 20)
    }
}

//! A server's options.

use std::path::PathBuf;
use std::sync::Arc;

use controllers::gc::Thresholds;
use controllers::heartbeat::HeartbeatTimes;
use serde_json::Value;

#[derive(Clone)]
pub struct Options {
    /// Consensus: name, region, addresses, directory, peers.
    pub raft: raft::Options,
    /// The second RPC port, shown in member lists.
    pub serf_port: u16,
    /// Where private keys are kept, mode 0700.
    pub keystore_dir: PathBuf,
    /// This machine's key and grant, if the cluster issues its own certificates.
    pub machine_dir: Option<enrollment::MachineDir>,
    /// The file with the operator's key for backups, if configured.
    pub snapshot_key_file: Option<PathBuf>,
    pub await_restore: bool,
    pub snapshot_schedule: Option<config::SnapshotSchedule>,
    pub notifications: Option<config::Notifications>,
    pub autoscaling: config::Autoscaling,
    pub limits: crate::Limits,
    /// The scheduler configuration until an operator changes it.
    pub scheduler: model::SchedulerConfiguration,
    /// The same for the autopilot's configuration.
    pub autopilot: model::AutopilotConfiguration,
    pub root_keys: controllers::root_keys::KeyTimes,
    pub heartbeats: HeartbeatTimes,
    /// How long terminal objects are kept.
    pub gc: Thresholds,
    pub gc_interval_ms: u64,
    pub acl: config::Acl,
    /// The region that holds the shared objects while ACLs are on; empty for this one.
    pub authoritative_region: String,
    /// The claim `iss` of workload identities; empty for none.
    pub oidc_issuer: String,
    /// Where client agents register services, and with which identities.
    pub consul: config::Consul,
    pub consul_search: crate::services::consul::ConsulSearch,
    /// A read of Consul's API shows the services of one namespace.
    pub separate_namespaces: bool,
    pub vault: config::Vault,
    /// How long an expired ACL token is kept.
    pub token_gc_ns: i64,
    /// Evaluations processed at a time while this server leads.
    pub workers: usize,
    pub rpc_connections: transport::ConnectionLimits,
    pub introduction: config::ClientIntroduction,
    /// Offer `/v1/metrics?format=prometheus`.
    pub prometheus: bool,
    /// Give every caller all metrics, also with ACLs.
    pub public_job_metrics: bool,
    /// Headers added to every response.
    pub http_headers: Vec<(String, String)>,
    pub ui: config::Ui,
    /// The configuration as `/v1/agent/self` shows it, without secrets.
    pub config_json: Value,
    /// The client agent in the same process, if any.
    pub local_agent: Option<Arc<dyn LocalAgent>>,
}

/// The server's interface to a client agent in the same process.
pub trait LocalAgent: Send + Sync {
    /// Why the agent is not healthy, if it is not.
    fn fault(&self) -> Option<String>;
    /// `None` until the agent has started.
    fn node_id(&self) -> Option<model::NodeId>;
    /// The values for `stats.client` in `/v1/agent/self`.
    fn stats(&self) -> Vec<(String, String)>;
}

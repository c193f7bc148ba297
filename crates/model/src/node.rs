//! A client node: its resources, drivers and status.

pub mod addresses;
pub mod call_back;
pub mod class;
mod consul;
pub mod drain;
pub mod faults;
pub mod firmware;
pub mod holder;
pub mod resources;
pub mod target;
pub mod version;
pub mod volume;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::csi::PluginInfo;
use crate::eval::named;
use crate::feature_level::FeatureLevel;
use crate::id::NodeId;

pub use consul::{CONSUL_ADDRESS_ATTRIBUTE, CONSUL_FOUND_ATTRIBUTE, services_go_to};
pub use drain::{DrainStatus, DrainStrategy, LastDrain};
pub use faults::NodeFaults;
pub use resources::{
    DeviceInstance, HostNetwork, HostVolume, NodeDevice, NodeNetwork, NodeResources, ReservedResources,
};
pub use volume::{DynamicVolume, VolumeClaim};

named!(
    NodeStatus {
        /// Registered, but no heartbeat yet.
        #[default]
        Initializing = "initializing",
        Ready = "ready",
        /// Missed its heartbeat.
        Down = "down",
        /// Missed its heartbeat, but has allocations that tolerate a disconnect.
        Disconnected = "disconnected",
    }
);

named!(
    /// Whether new work may be placed on a node.
    Eligibility {
        #[default]
        Eligible = "eligible",
        Ineligible = "ineligible",
    }
);

/// A driver's fingerprint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DriverInfo {
    pub detected: bool,
    pub healthy: bool,
    pub health_description: String,
    /// Keys have the prefix `driver.<name>`.
    pub attributes: BTreeMap<String, String>,
    pub update_time_ns: i64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeEvent {
    pub message: String,
    /// The source of the event, for example `Cluster`.
    pub subsystem: String,
    pub time_ns: i64,
    pub details: BTreeMap<String, String>,
    pub create_index: u64,
}

/// Stored events have no kind of their own, and clients compare these texts, so they never change.
impl NodeEvent {
    /// The message of a node's first event.
    pub const REGISTERED: &str = "Node registered";
    /// The message when an operator lets a node take allocations again.
    pub const ELIGIBLE: &str = "Node marked as eligible for scheduling";
    /// The message when an operator keeps new allocations off a node.
    pub const INELIGIBLE: &str = "Node marked as ineligible for scheduling";
    /// The subsystem of the events of a drain.
    pub const DRAIN: &str = "Drain";
}

/// The attribute in which a client agent reports its feature level. A new field would be dropped by older servers, and
/// replicas would differ.
pub const FEATURE_LEVEL_ATTRIBUTE: &str = "drover.feature_level";

/// The attribute with `client.max_kill_timeout`. It is absent if that is [`USUAL_MAX_KILL_TIMEOUT_NS`].
pub const MAX_KILL_TIMEOUT_ATTRIBUTE: &str = "drover.max_kill_timeout";
pub const USUAL_MAX_KILL_TIMEOUT_NS: i64 = 30_000_000_000;

/// Maximum number of events kept per node.
pub const NODE_EVENTS_MAX: usize = 10;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default, remote = "Self")]
pub struct Node {
    pub id: NodeId,
    /// SHA-256 of its secret, hex; the secret itself is stored nowhere but on the node.
    pub secret_hash: String,
    /// The agent that is this node. `None` until one of release 0.4 has registered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder: Option<Box<holder::NodeAgent>>,
    /// Other agents that have shown its id and secret, and were refused.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<holder::NodeAgent>,
    pub datacenter: String,
    pub name: String,
    /// Set by the operator, unlike `computed_class`.
    pub node_class: String,
    pub node_pool: String,
    /// Fingerprinted attributes, such as `kernel.name`.
    pub attributes: BTreeMap<String, String>,
    /// Metadata given by its operator.
    pub meta: BTreeMap<String, String>,
    /// Address of the agent's HTTP server.
    pub http_addr: String,
    /// Whether that server uses HTTPS.
    pub tls_enabled: bool,
    pub resources: NodeResources,
    /// The part of `resources` that tasks may not use.
    pub reserved: ReservedResources,
    pub drivers: BTreeMap<String, DriverInfo>,
    /// Networks that ports can be opened on.
    pub host_networks: BTreeMap<String, HostNetwork>,
    /// Directories that jobs may mount, by name.
    pub host_volumes: BTreeMap<String, HostVolume>,
    /// Volumes created at run time, by name. Usable ones also appear in `host_volumes`.
    pub dynamic_volumes: BTreeMap<String, DynamicVolume>,
    /// The writable host volumes in which the agent has found regular files, without those that jobs have brought.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub filled_volumes: BTreeSet<String>,
    /// Claims on the node's host volumes, maintained by the servers.
    pub volume_claims: Vec<VolumeClaim>,
    /// The CSI plugins that run here as controllers, by id. A monolith is in both lists.
    pub csi_controllers: BTreeMap<String, PluginInfo>,
    /// The CSI plugins that mount volumes here, by id.
    pub csi_nodes: BTreeMap<String, PluginInfo>,
    /// Maximum number of concurrent allocations; 0 for no limit.
    pub max_allocs: u32,
    /// How cgroups are mounted: `v1`, `v2`, `hybrid` or empty.
    pub cgroup_parent: String,
    pub status: NodeStatus,
    pub status_description: String,
    /// What the node's agent has found wrong. `faults/shown.rs` says how that is stored.
    #[serde(rename = "trouble", skip_serializing_if = "NodeFaults::has_no_trouble")]
    #[serde(serialize_with = "NodeFaults::write_trouble", deserialize_with = "NodeFaults::read_trouble")]
    pub faults: NodeFaults,
    /// A backup was restored, and the node has not yet said what it runs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub owes_inventory: bool,
    /// The drain that the node's agent asks for because it is about to end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shutdown_drain: Option<DrainStrategy>,
    /// Time of the last change of status, seconds since 1970.
    pub status_updated_at: i64,
    pub eligibility: Eligibility,
    /// Set while the node is draining.
    pub drain: Option<DrainStrategy>,
    /// The current or most recent drain.
    pub last_drain: Option<LastDrain>,
    pub last_missed_heartbeat_index: u64,
    pub last_alloc_update_index: u64,
    pub events: Vec<NodeEvent>,
    /// See [`class::computed_class`].
    pub computed_class: String,
    pub create_index: u64,
    pub modify_index: u64,
}

impl Node {
    /// True when new work may be placed on it.
    pub fn ready(&self) -> bool {
        self.status == NodeStatus::Ready
            && self.eligibility == Eligibility::Eligible
            && self.drain.is_none()
            && self.faults.cannot_write().is_none()
            && !self.owes_inventory
    }

    /// True if it owes its inventory, and may send it at any moment.
    pub fn is_awaited(&self) -> bool {
        self.owes_inventory && !self.is_unreachable()
    }

    /// True if the node is down.
    pub fn is_down(&self) -> bool {
        self.status == NodeStatus::Down
    }

    /// True if the node is down or disconnected.
    pub fn is_unreachable(&self) -> bool {
        matches!(self.status, NodeStatus::Down | NodeStatus::Disconnected)
    }

    /// The highest level that the node's agent knows; [`FeatureLevel::FIRST`] if it reports none.
    pub fn feature_level(&self) -> FeatureLevel {
        let reported = self.attributes.get(FEATURE_LEVEL_ATTRIBUTE).and_then(|text| text.parse().ok());
        reported.map_or(FeatureLevel::FIRST, FeatureLevel)
    }

    /// The longest `kill_timeout` that it grants, ns. `None` if the attribute is no duration.
    pub fn max_kill_timeout_ns(&self) -> Option<i64> {
        match self.attributes.get(MAX_KILL_TIMEOUT_ATTRIBUTE) {
            Some(text) => crate::go_duration::parse(text).ok(),
            None => Some(USUAL_MAX_KILL_TIMEOUT_NS),
        }
    }

    /// True if the driver is detected and healthy.
    pub fn driver_healthy(&self, driver: &str) -> bool {
        self.drivers.get(driver).is_some_and(|info| info.detected && info.healthy)
    }
}

//! Placement metrics: Nomad's `AllocationMetric`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The metrics of one attempt to place a group. See `FailedTGAllocs` in the evaluations API.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AllocMetric {
    pub nodes_evaluated: u64,
    /// Nodes that a constraint, driver or datacenter ruled out.
    pub nodes_filtered: u64,
    /// Ready nodes of the pool.
    pub nodes_in_pool: u64,
    pub node_pool: String,
    /// Ready nodes by datacenter.
    pub nodes_available: BTreeMap<String, u64>,
    /// Filtered nodes by class.
    pub class_filtered: BTreeMap<String, u64>,
    /// Filtered nodes by reason.
    pub constraint_filtered: BTreeMap<String, u64>,
    /// Nodes without enough free resources.
    pub nodes_exhausted: u64,
    /// Exhausted nodes by class.
    pub class_exhausted: BTreeMap<String, u64>,
    /// Exhausted nodes by dimension.
    pub dimension_exhausted: BTreeMap<String, u64>,
    /// The limits of the namespace's quota that the allocation would exceed.
    pub quota_exhausted: Vec<String>,
    /// The amount of each exhausted resource that was requested, by task.
    pub resources_exhausted: BTreeMap<String, Exhausted>,
    /// Scores of the best nodes.
    pub scores: Vec<NodeScore>,
    /// Duration of the attempt. The caller fills it in, because the scheduler has no clock.
    pub allocation_time_ns: i64,
    /// Further allocations of the group that failed the same way.
    pub coalesced_failures: u64,
}

/// The amount that a task requested of the exhausted resource; 0 for the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Exhausted {
    /// CPU, MHz.
    pub cpu: i64,
    /// Memory, MiB.
    pub memory_mb: i64,
    /// Disk, MiB.
    pub disk_mb: i64,
    /// Reserved cores.
    pub cores: i64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodeScore {
    pub node_id: String,
    /// Component scores by name, for example `binpack`.
    pub scores: BTreeMap<String, f64>,
    /// The combined, normalised score.
    pub norm_score: f64,
}

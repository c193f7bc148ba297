//! Cluster-wide settings: the scheduler and autopilot configurations.

use serde::{Deserialize, Serialize};

use crate::eval::named;

/// The default of `job_tracked_versions`: how many untagged versions of a job the servers keep.
pub const DEFAULT_TRACKED_VERSIONS: u32 = 6;

named!(
    /// How nodes are chosen among those that fit.
    SchedulerAlgorithm {
        /// Fill nodes up.
        #[default]
        Binpack = "binpack",
        /// Keep nodes evenly loaded.
        Spread = "spread",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct SchedulerConfiguration {
    pub algorithm: SchedulerAlgorithm,
    pub preemption: PreemptionConfig,
    /// Tasks may use more memory than they reserve.
    pub memory_oversubscription: bool,
    /// Only management tokens may register jobs.
    pub reject_job_registration: bool,
    /// No evaluation is processed.
    pub pause_eval_broker: bool,
    /// Nodes considered per placement; 0 lets the scheduler choose.
    pub node_limit_for_feasibility_checks: u64,
    /// The leader's `job_tracked_versions`, replicated so that all servers apply the same value; 0 for the default.
    pub tracked_versions: u32,
    pub create_index: u64,
    pub modify_index: u64,
}

/// The job types that may preempt others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct PreemptionConfig {
    pub system: bool,
    pub sysbatch: bool,
    pub batch: bool,
    pub service: bool,
}

impl SchedulerConfiguration {
    /// The configuration of a new cluster.
    pub fn initial() -> Self {
        let preemption = PreemptionConfig { system: true, ..PreemptionConfig::default() };
        SchedulerConfiguration { preemption, ..SchedulerConfiguration::default() }
    }
}

/// Thresholds for server health and dead server cleanup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AutopilotConfiguration {
    pub cleanup_dead_servers: bool,
    /// Maximum time since a healthy server's last contact with the leader.
    pub last_contact_threshold_ns: i64,
    /// Entries that a healthy voter may lag behind.
    pub max_trailing_logs: u64,
    /// Cleanup never reduces the cluster below this many servers.
    pub min_quorum: u64,
    /// How long a new server has to be healthy before it votes, ns.
    pub server_stabilization_time_ns: i64,
    /// Each redundancy zone has one voter.
    pub enable_redundancy_zones: bool,
    /// A Nomad Enterprise setting: stored, but without effect.
    pub disable_upgrade_migration: bool,
    /// A Nomad Enterprise setting: stored, but without effect.
    pub enable_custom_upgrades: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

impl AutopilotConfiguration {
    /// The configuration of a new cluster.
    pub fn initial() -> Self {
        AutopilotConfiguration {
            cleanup_dead_servers: true,
            last_contact_threshold_ns: 200_000_000,
            max_trailing_logs: 250,
            server_stabilization_time_ns: 10_000_000_000,
            ..AutopilotConfiguration::default()
        }
    }
}

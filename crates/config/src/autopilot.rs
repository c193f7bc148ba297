//! The `autopilot` block.

use super::duration;
use model::AutopilotConfiguration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `autopilot { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Autopilot {
    /// The leader removes dead servers, as long as three voters remain. Default: `true`.
    pub cleanup_dead_servers: Option<bool>,
    /// Each [redundancy zone](servers.md#redundancy-zones) has one voter, and its other servers stand by.
    pub enable_redundancy_zones: Option<bool>,
    /// A server that has not heard from the leader for this long, and for at least 1.5s, is unhealthy. Default: `"200ms"`.
    #[serde(with = "duration")]
    pub last_contact_threshold: Duration,
    /// A server that lacks more log entries than this is unhealthy.
    pub max_trailing_logs: u64,
    /// No dead server is removed if fewer voters than this would remain.
    pub min_quorum: u64,
    /// A server is dead when it has been silent for this long. A new server votes as soon as it has caught up.
    #[serde(with = "duration")]
    pub server_stabilization_time: Duration,
}

impl Default for Autopilot {
    fn default() -> Self {
        let initial = AutopilotConfiguration::initial();
        Autopilot {
            cleanup_dead_servers: None,
            enable_redundancy_zones: None,
            last_contact_threshold: Duration::from_nanos(initial.last_contact_threshold_ns.unsigned_abs()),
            max_trailing_logs: initial.max_trailing_logs,
            min_quorum: initial.min_quorum,
            server_stabilization_time: Duration::from_nanos(
                initial.server_stabilization_time_ns.unsigned_abs(),
            ),
        }
    }
}

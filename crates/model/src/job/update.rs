//! The update block: how a new version replaces an old one.

use crate::job::HealthCheck;

use serde::{Deserialize, Serialize};

/// A group's update strategy. Only the first two fields apply at job level.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct UpdateStrategy {
    /// Pause between updates of system jobs, ns.
    pub stagger_ns: i64,
    /// How many allocations are replaced at a time; 0 replaces all without a deployment.
    pub max_parallel: i64,
    /// `checks`, `task_states` or `manual`.
    pub health_check: HealthCheck,
    /// How long an allocation must pass its health check before it counts as healthy.
    pub min_healthy_time_ns: i64,
    /// Time after its start by which an allocation must be healthy.
    pub healthy_deadline_ns: i64,
    /// How long a deployment may go without a newly healthy allocation, ns; 0 fails it at the first unhealthy one.
    pub progress_deadline_ns: i64,
    /// Return to the last stable version on failure.
    pub auto_revert: bool,
    /// Promote canaries automatically once they are healthy.
    pub auto_promote: bool,
    /// How many canaries to place first.
    pub canary: i64,
}

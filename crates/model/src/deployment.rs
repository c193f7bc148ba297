//! A deployment: the roll-out of one version of a service job.

use serde::{Deserialize, Serialize};

use crate::ByGroup;
use crate::eval::named;
use crate::id::{AllocId, DeploymentId, JobKey};

named!(
    DeploymentStatus {
        /// Placing and waiting for health.
        #[default]
        Running = "running",
        Paused = "paused",
        Failed = "failed",
        /// Every group is healthy.
        Successful = "successful",
        /// Superseded by a newer version or a stop.
        Cancelled = "cancelled",
    }
);

impl DeploymentStatus {
    /// True until the deployment has ended.
    pub fn active(self) -> bool {
        matches!(self, DeploymentStatus::Running | DeploymentStatus::Paused)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Deployment {
    pub id: DeploymentId,
    pub namespace: String,
    pub job_id: String,
    pub job_version: u64,
    /// `modify_index` of the job version.
    pub job_modify_index: u64,
    /// `job_modify_index` of the job version.
    pub job_spec_modify_index: u64,
    pub job_create_index: u64,
    pub task_groups: ByGroup<GroupDeployment>,
    pub status: DeploymentStatus,
    pub status_description: String,
    /// Priority of the evaluations that the deployment creates.
    pub eval_priority: i64,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
}

impl Deployment {
    pub fn job_key(&self) -> JobKey {
        JobKey::new(&self.namespace, &self.job_id)
    }
}

/// Progress of one group in a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct GroupDeployment {
    pub auto_revert: bool,
    pub auto_promote: bool,
    /// Maximum time without a newly healthy allocation.
    pub progress_deadline_ns: i64,
    /// Deadline for the next healthy allocation, ns since 1970; 0 until one is placed.
    pub require_progress_by_ns: i64,
    pub promoted: bool,
    pub desired_total: i64,
    pub desired_canaries: i64,
    pub placed_canaries: Vec<AllocId>,
    pub placed_allocs: i64,
    pub healthy_allocs: i64,
    pub unhealthy_allocs: i64,
    /// The first unhealthy allocation fails the deployment, because it would not be replaced.
    pub fails_at_once: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DeploymentStatusUpdate {
    pub id: DeploymentId,
    pub status: DeploymentStatus,
    pub description: String,
}

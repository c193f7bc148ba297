//! A deployment: the roll-out of one version of a service job.

mod rollback;

use serde::{Deserialize, Serialize};

use crate::ByGroup;
use crate::eval::named;
use crate::id::{AllocId, DeploymentId, JobKey, RolloutId};
use crate::job::Job;
pub use rollback::Rollback;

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
        /// It is not yet this region's turn.
        Pending = "pending",
        /// Every group has been healthy, and other regions are not that far.
        Blocked = "blocked",
    }
);

impl DeploymentStatus {
    /// True until the deployment has ended.
    pub fn active(self) -> bool {
        !matches!(self, DeploymentStatus::Failed | DeploymentStatus::Successful | DeploymentStatus::Cancelled)
    }

    /// True while the deployment's version may take the place of older ones.
    pub fn advances(self) -> bool {
        matches!(self, DeploymentStatus::Running | DeploymentStatus::Blocked)
    }
}

/// The descriptions that more than one writer of deployments uses.
pub const RUNNING: &str = "Deployment is running";
pub const SUCCEEDED: &str = "Deployment completed successfully";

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
    /// Set if the deployment takes turns with those of other regions.
    pub rollout_id: RolloutId,
    /// True until this region's turn has come, and for good if the deployment ends before that. The version then
    /// changes nothing here.
    pub awaits_turn: bool,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
}

impl Deployment {
    pub fn job_key(&self) -> JobKey {
        JobKey::new(&self.namespace, &self.job_id)
    }

    /// True if it rolls out this version of this incarnation of its job, or if that version keeps its failure.
    pub fn is_of(&self, job: &Job) -> bool {
        (self.job_create_index, self.job_version) == (job.create_index, job.version)
            || job.kept_failure.as_ref().is_some_and(|kept| kept.deployment_id == self.id)
    }

    /// True if each group that it deploys has a healthy allocation, and none has an unhealthy one.
    pub fn shows_that_it_works(&self) -> bool {
        let mut deployed = self.task_groups.values().filter(|group| group.desired_total > 0).peekable();
        deployed.peek().is_some() && deployed.all(|group| group.healthy_allocs > 0) && !self.has_unhealthy()
    }

    /// True if one of its allocations has crashed or was found unhealthy.
    pub fn has_unhealthy(&self) -> bool {
        self.task_groups.values().any(|group| group.unhealthy_allocs > 0)
    }

    /// True before its region's turn and before its canaries are promoted. Its version may still be given up, so what
    /// is beyond that version's counts stays.
    pub fn keeps_surplus(&self) -> bool {
        self.awaits_turn || self.task_groups.values().any(GroupDeployment::awaits_promotion)
    }

    /// The description with which the deployment begins to run.
    pub fn opening_description(&self) -> &'static str {
        let mut canarying = self.task_groups.values().filter(|group| group.desired_canaries > 0).peekable();
        match (canarying.peek().is_some(), canarying.all(|group| group.auto_promote)) {
            (false, _) => RUNNING,
            (true, true) => "Deployment is running pending automatic promotion",
            (true, false) => "Deployment is running but requires manual promotion",
        }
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
    /// The allocations that are healthy now, or were when the deployment ended. A view: decisions count anew.
    pub healthy_allocs: i64,
    /// The allocations that were found unhealthy, ended ones included.
    pub unhealthy_allocs: i64,
    /// What `healthy_allocs` has to exceed to renew the deadline.
    pub most_healthy: i64,
    /// How often the group was complete and then lost an allocation.
    pub setbacks: u32,
    /// The first unhealthy allocation fails the deployment, because it would not be replaced.
    pub fails_at_once: bool,
}

impl GroupDeployment {
    pub fn awaits_promotion(&self) -> bool {
        self.desired_canaries > 0 && !self.promoted
    }

    /// True if it has a progress deadline that has not begun to run.
    pub fn lacks_deadline(&self) -> bool {
        self.progress_deadline_ns > 0 && self.require_progress_by_ns == 0
    }

    /// Starts the progress deadline anew, if the group has one. `now_ns` is ns since 1970.
    pub fn renew_deadline(&mut self, now_ns: i64) {
        if self.progress_deadline_ns > 0 {
            self.require_progress_by_ns = now_ns.saturating_add(self.progress_deadline_ns);
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DeploymentStatusUpdate {
    pub id: DeploymentId,
    pub status: DeploymentStatus,
    pub description: String,
}

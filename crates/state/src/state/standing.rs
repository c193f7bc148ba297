//! How far this region has come in one rollout of a multiregion job. The other regions ask for it.

use model::DeploymentStatus;
use model::id::{JobKey, RolloutId};
use serde::{Deserialize, Serialize};

use super::State;

/// A region that has left `Waiting` or `Running` never goes back to it. That lets others act on old answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Standing {
    /// The region has not got its copy, or has purged or collected the job since.
    Absent,
    /// It has its copy, and its turn has not come.
    Waiting,
    /// Its deployment runs or is paused.
    Running,
    /// Its deployment is blocked or has succeeded.
    Complete,
    /// Its deployment has failed, or an operator has replaced the version in this region alone.
    Failed,
    /// An operator has stopped the job in this region.
    Withdrawn,
    /// A later rollout has arrived.
    Superseded,
}

impl State {
    pub fn standing(&self, key: &JobKey, rollout: RolloutId) -> Standing {
        let current = self.job(key);
        let deployment = self.deployments_of_job(key).find(|deployment| deployment.rollout_id == rollout);
        let versions = self.job_versions(key);
        let version = versions.iter().find(|job| job.rollout_id == rollout);
        let next =
            version.and_then(|version| versions.iter().rev().find(|job| job.version > version.version));
        let is_current = current.is_some_and(|job| job.rollout_id == rollout);
        match deployment.map(|deployment| deployment.status) {
            Some(DeploymentStatus::Failed) => Standing::Failed,
            Some(DeploymentStatus::Successful) => Standing::Complete,
            // The deployment has been collected.
            None if version.is_some_and(|job| self.revisions(job).is_stable()) => Standing::Complete,
            None if version.is_none() => Standing::Absent,
            _ if !is_current && current.is_some_and(|job| !job.rollout_id.is_nil()) => Standing::Superseded,
            // What an operator did first counts, so that a start does not turn a stop into a failure.
            _ if !is_current && next.is_some_and(|job| !job.stop) => Standing::Failed,
            _ if !is_current => Standing::Withdrawn,
            None | Some(DeploymentStatus::Pending) => Standing::Waiting,
            Some(DeploymentStatus::Running | DeploymentStatus::Paused) => Standing::Running,
            Some(DeploymentStatus::Blocked) => Standing::Complete,
            Some(DeploymentStatus::Cancelled) => Standing::Withdrawn,
        }
    }
}

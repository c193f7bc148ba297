//! How far this region has come in one rollout of a multiregion job. The other regions ask for it.

use model::id::{JobKey, RolloutId};
use model::{DeploymentStatus, Job};
use serde::{Deserialize, Serialize};

use super::State;

/// A region never goes back from one of the last five to `Waiting` or `Running`. That lets others act on old answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Standing {
    /// The region has not got its copy.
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
        let version = self.job_versions(key).into_iter().find(|job| job.rollout_id == rollout);
        let is_current = current.is_some_and(|job| job.rollout_id == rollout);
        match deployment.map(|deployment| deployment.status) {
            Some(DeploymentStatus::Failed) => Standing::Failed,
            Some(DeploymentStatus::Successful) => Standing::Complete,
            // The deployment has been collected.
            None if version.as_ref().is_some_and(|job| job.stable) => Standing::Complete,
            None if version.is_none() => Standing::Absent,
            _ if !is_current => replaced_by(current.map(|job| &**job)),
            None | Some(DeploymentStatus::Pending) => Standing::Waiting,
            Some(DeploymentStatus::Running | DeploymentStatus::Paused) => Standing::Running,
            Some(DeploymentStatus::Blocked) => Standing::Complete,
            Some(DeploymentStatus::Cancelled) => Standing::Withdrawn,
        }
    }
}

fn replaced_by(current: Option<&Job>) -> Standing {
    match current {
        None => Standing::Withdrawn,
        Some(job) if job.stop => Standing::Withdrawn,
        Some(job) if job.rollout_id.is_nil() => Standing::Failed,
        Some(_) => Standing::Superseded,
    }
}

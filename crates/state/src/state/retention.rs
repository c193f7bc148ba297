//! Which ended objects a job still needs. A collection must not change what the job's next evaluation decides.

use model::injected_faults::{self, Bug};
use model::{Allocation, Deployment, DeploymentStatus, Job, JobStatus, JobType};

use super::State;

impl State {
    /// True if an allocation that has ended may go only together with its job.
    pub fn needs_alloc(&self, alloc: &Allocation) -> bool {
        let key = alloc.job_key();
        let Some(job) = self.job(&key).filter(|job| !job.stop && job.create_index == alloc.job_create_index)
        else {
            return false;
        };
        if job.kind.runs_to_completion() {
            // It records work that must not run again.
            let planted =
                injected_faults::is_active(Bug::FinishedWorkCollected) && job.status == JobStatus::Dead;
            return job.version == alloc.job_version && !planted;
        }
        let wanted = alloc.is_counted_by(job);
        let replaced = !alloc.next_allocation.is_nil();
        // A service's failed allocation is stopped when it is replaced; that of a system job only gets a successor.
        if wanted && alloc.awaits_rescheduling() && (job.kind == JobType::Service || !replaced) {
            return true;
        }
        // While a rollout is under way or has failed, a name's last allocation says which version replaces it.
        let last = wanted && job.kind == JobType::Service && !replaced;
        if last && job.hold.is_some()
            || !replaced && alloc.holding().is_some() && job.group(&alloc.task_group).is_some()
        {
            return true;
        }
        self.deployments_of_job(&key).any(|deployment| match deployment.status {
            DeploymentStatus::Running
            | DeploymentStatus::Paused
            | DeploymentStatus::Pending
            | DeploymentStatus::Blocked => last || deployment.id == alloc.deployment_id,
            DeploymentStatus::Failed => last && deployment.is_of(job),
            DeploymentStatus::Successful | DeploymentStatus::Cancelled => false,
        })
    }

    /// True for a deployment that is active, that has allocations, or whose failure still stops its version.
    pub fn needs_deployment(&self, deployment: &Deployment) -> bool {
        if deployment.status.active() || injected_faults::is_active(Bug::FailedDeploymentCollected) {
            return deployment.status.active();
        }
        let key = deployment.job_key();
        let current = self.job(&key).is_some_and(|job| deployment.is_of(job));
        current && deployment.status == DeploymentStatus::Failed
            || self.allocs_of_job(&key).any(|alloc| alloc.deployment_id == deployment.id && !alloc.terminal())
    }

    /// True if the job may go with all that it has. A service or system job is wanted until an operator stops it.
    pub fn is_finished(&self, job: &Job) -> bool {
        let planted = injected_faults::is_active(Bug::WantedServiceCollected);
        let ends = job.stop || job.kind.runs_to_completion() || planted;
        if !ends || job.status != JobStatus::Dead {
            return false;
        }
        let key = job.key();
        // A later version of a job that depends on this one has to see that it is complete.
        (job.stop || !self.jobs.links.dependents.contains_key(&key))
            && self.jobs.tally(&key).evals_live == 0
            && self.allocs_of_job(&key).all(|alloc| !alloc.occupies())
    }
}

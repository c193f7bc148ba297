//! Decides whether a job needs attention.

pub(crate) mod reason;

use std::sync::Arc;

use model::{Allocation, Deployment, DeploymentStatus, Evaluation, Job, JobStatus};
use scheduler::explain::{awaits_promotion, is_broken, runs_everywhere};
use state::{JobSummary, State};

/// How a job is doing, the most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Health {
    Failed,
    Degraded,
    Restarting,
    Unplaced,
    WaitsForVolume,
    DeploymentFailed,
    /// A dependency, a surge or a rolling restart does not go on by itself. See [`crate::overview::JobRow::health_in`].
    Stalled,
    /// Another region has failed. The snapshot does not tell, so only the list of jobs finds that out.
    Blocked,
    Paused,
    NeedsPromotion,
    Deploying,
    Pending,
    Running,
    Complete,
    ScaledDown,
    Stopped,
}

impl Health {
    /// `worst` finds the current allocation that is broken, or else one that is restarting.
    pub(crate) fn of<'a>(
        state: &State,
        job: &Job,
        summary: &JobSummary,
        worst: impl FnOnce() -> Option<&'a Allocation>,
    ) -> Health {
        let has_volumes = job.task_groups.iter().any(|group| group.csi_claims(0).next().is_some());
        if has_volumes && !reason::volume_waits(state, job).is_empty() {
            return Health::WaitsForVolume;
        }
        if job.stop || job.launches_children() {
            return if job.stop { Health::Stopped } else { Health::Running };
        }
        let (mut running, mut queued, mut starting, mut broken) = (0, 0, 0, 0);
        for group in summary.groups.values() {
            running += group.running;
            queued += group.queued;
            starting += group.starting;
            broken += group.failed + group.lost + group.unknown;
        }
        // The summary also counts failures of the past, so only the allocations say what is wrong now.
        let worst = if starting + broken > 0 { worst() } else { None };
        let deployment = state.latest_deployment(&job.key());
        let rollout = deployment
            .filter(|one| one.job_version == job.version)
            .and_then(|one| Health::of_rollout(state, one));
        if queued > 0 && failed_placement(state, job).is_some() {
            Health::Unplaced
        } else if worst.is_some_and(is_broken) {
            if running > 0 { Health::Degraded } else { Health::Failed }
        } else if worst.is_some() {
            Health::Restarting
        } else if let Some(health) = rollout {
            health
        } else if running > 0 {
            Health::Running
        } else if job.task_groups.iter().all(|group| group.count == 0) {
            Health::ScaledDown
        } else if starting == 0 && runs_everywhere(job) && failed_placement(state, job).is_some() {
            Health::Unplaced
        } else if job.status == JobStatus::Dead {
            Health::Complete
        } else {
            Health::Pending
        }
    }

    fn of_rollout(state: &State, deployment: &Deployment) -> Option<Health> {
        match deployment.status {
            DeploymentStatus::Failed => Some(Health::DeploymentFailed),
            DeploymentStatus::Paused => Some(Health::Paused),
            DeploymentStatus::Running if awaits_promotion(state, deployment) => Some(Health::NeedsPromotion),
            DeploymentStatus::Running | DeploymentStatus::Pending | DeploymentStatus::Blocked => {
                Some(Health::Deploying)
            }
            DeploymentStatus::Successful | DeploymentStatus::Cancelled => None,
        }
    }

    pub(crate) fn needs_attention(self) -> bool {
        self <= Health::NeedsPromotion
    }

    pub(crate) fn word(self) -> &'static str {
        match self {
            Health::Failed => "failed",
            Health::Degraded => "degraded",
            Health::Restarting => "restarting",
            Health::Unplaced => "not placed",
            Health::WaitsForVolume => "waits for a volume",
            Health::DeploymentFailed => "deployment failed",
            Health::Stalled => "stalled",
            Health::Blocked => "blocked",
            Health::Paused => "paused",
            Health::NeedsPromotion => "needs promotion",
            Health::Deploying => "deploying",
            Health::Pending => "pending",
            Health::Running => "running",
            Health::Complete => "complete",
            Health::ScaledDown => "scaled down",
            Health::Stopped => "stopped",
        }
    }
}

/// The newest evaluation of a job, if it could not place everything or has left a blocked one.
pub(crate) fn failed_placement<'a>(state: &'a State, job: &Job) -> Option<&'a Evaluation> {
    let key = job.key();
    let blocked = state.evals_of_job(&key).any(|eval| eval.status == model::EvalStatus::Blocked);
    let failed = |eval: &&Arc<Evaluation>| !eval.failed_tg_allocs.is_empty();
    let decided = state.evals_of_job(&key).filter(|eval| failed(eval) || (!blocked && eval.terminal()));
    decided.max_by_key(|eval| (eval.modify_index, failed(eval))).filter(failed).map(|eval| &**eval)
}

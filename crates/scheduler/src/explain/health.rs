//! Decides whether a job needs attention, for the web interface and for the metrics.

use std::sync::Arc;

use model::{Allocation, Deployment, DeploymentStatus, Evaluation, Job, JobStatus, Node, NodeStatus};
use state::{JobSummary, State};

use super::{
    Notice, awaits_promotion, current, is_broken, may_stall, paced, runs_everywhere, sort_living_first,
    volume_waits, worst,
};

/// How a job is doing, the most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    Failed,
    Degraded,
    Restarting,
    Unplaced,
    WaitsForVolume,
    DeploymentFailed,
    /// One of the job's [`stalls`] does not go on by itself.
    Stalled,
    /// Another region has failed. The snapshot does not tell, so a caller has to ask that region.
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
    /// For a caller that keeps nothing between two snapshots.
    pub fn of(state: &State, job: &Job, summary: &JobSummary) -> Health {
        let own = Health::by_itself(state, job, summary, || {
            let mut all: Vec<_> = state.allocs_of_job(&job.key()).collect();
            sort_living_first(&mut all);
            worst(&current(job, &all)).map(|alloc| &**alloc)
        });
        if may_stall(state, job) { own.or_stalled(state, job) } else { own }
    }

    /// Adds to [`Health::by_itself`] what depends on other jobs.
    pub fn or_stalled(self, state: &State, job: &Job) -> Health {
        if self > Health::Stalled && stalls(state, job).next().is_some() { Health::Stalled } else { self }
    }

    /// `worst` finds the current allocation that is broken, or else one that is restarting.
    pub fn by_itself<'a>(
        state: &State,
        job: &Job,
        summary: &JobSummary,
        worst: impl FnOnce() -> Option<&'a Allocation>,
    ) -> Health {
        let has_volumes = job.task_groups.iter().any(|group| group.csi_claims(0).next().is_some());
        if has_volumes
            && !volume_waits(state, state.allocs_of_job(&job.key()).map(|alloc| &**alloc)).is_empty()
        {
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
            DeploymentStatus::Failed => {
                (!state.only_lacked_room(deployment)).then_some(Health::DeploymentFailed)
            }
            DeploymentStatus::Paused => Some(Health::Paused),
            DeploymentStatus::Running if awaits_promotion(state, deployment) => Some(Health::NeedsPromotion),
            DeploymentStatus::Running | DeploymentStatus::Pending | DeploymentStatus::Blocked => {
                Some(Health::Deploying)
            }
            DeploymentStatus::Successful | DeploymentStatus::Cancelled => None,
        }
    }

    pub fn needs_attention(self) -> bool {
        self <= Health::NeedsPromotion
    }

    pub fn word(self) -> &'static str {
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

/// The notices that make a job [`Health::Stalled`].
pub fn stalls(state: &State, job: &Job) -> impl Iterator<Item = Notice> + use<> {
    paced(state, job).into_iter().filter(Notice::needs_attention)
}

/// A node's status, drain and eligibility in one word. All but `ready` need attention.
pub fn node_state(node: &Node) -> &'static str {
    match node.status {
        NodeStatus::Ready if node.drain.is_some() => "draining",
        NodeStatus::Ready if !node.ready() => "ineligible",
        status => status.as_str(),
    }
}

/// The newest evaluation of a job, if it could not place everything or has left a blocked one.
pub fn failed_placement<'a>(state: &'a State, job: &Job) -> Option<&'a Evaluation> {
    let key = job.key();
    let blocked = state.evals_of_job(&key).any(|eval| eval.status == model::EvalStatus::Blocked);
    let failed = |eval: &&Arc<Evaluation>| !eval.failed_tg_allocs.is_empty();
    let decided = state.evals_of_job(&key).filter(|eval| failed(eval) || (!blocked && eval.terminal()));
    decided.max_by_key(|eval| (eval.modify_index, failed(eval))).filter(failed).map(|eval| &**eval)
}

//! Decides whether a job needs attention.

pub(crate) mod reason;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use model::{
    Allocation, ClientStatus, Deployment, DeploymentStatus, DesiredStatus, Evaluation, Job, JobKey,
    JobStatus, JobType, TaskRunState,
};
use state::{JobSummary, State, Table};

/// The tables that a job's health depends on.
const TABLES: [Table; 5] =
    [Table::Jobs, Table::JobSummaries, Table::Allocs, Table::Evals, Table::Deployments];

/// How a job is doing, the most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Health {
    Failed,
    Degraded,
    Restarting,
    Unplaced,
    DeploymentFailed,
    Paused,
    NeedsPromotion,
    Deploying,
    Pending,
    Running,
    Complete,
    ScaledDown,
    Stopped,
}

/// A job in the overview. The key is a copy, so that most filters need not read the job.
pub(crate) struct Entry {
    pub(crate) key: JobKey,
    pub(crate) job: Arc<Job>,
    pub(crate) health: Health,
    pub(crate) is_child: bool,
}

/// The health of all jobs at one index, which all viewers share.
#[derive(Default)]
pub struct Overview(Mutex<(u64, Arc<Vec<Entry>>)>);

impl Overview {
    pub(crate) fn at(&self, state: &State) -> Arc<Vec<Entry>> {
        let index = state.last_index(&TABLES).max(state.restored_index());
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if known.0 != index {
            // One pass over the deployments is cheaper than a lookup for each job.
            let unfinished = state.deployments().filter(|one| one.status != DeploymentStatus::Successful);
            let unfinished: std::collections::BTreeSet<_> = unfinished.map(|one| one.job_key()).collect();
            let entries = state.jobs().map(|(key, job, summary)| {
                let deployment = unfinished.get(key).and_then(|key| state.latest_deployment(key));
                let health = Health::judge(state, job, summary, deployment);
                Entry { key: key.clone(), job: job.clone(), health, is_child: !job.parent_id.is_empty() }
            });
            *known = (index, Arc::new(entries.collect()));
        }
        known.1.clone()
    }
}

impl Health {
    pub(crate) fn of(state: &State, job: &Job) -> Health {
        let key = job.key();
        let judge =
            |summary: &Arc<JobSummary>| Health::judge(state, job, summary, state.latest_deployment(&key));
        state.job_summary(&key).map_or(Health::Pending, judge)
    }

    fn judge(state: &State, job: &Job, summary: &JobSummary, deployment: Option<&Arc<Deployment>>) -> Health {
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
        let allocs = if starting + broken > 0 { current_allocs(state, job) } else { Vec::new() };
        let rollout =
            deployment.filter(|one| one.job_version == job.version).and_then(|one| Health::of_rollout(one));
        if queued > 0 && failed_placement(state, job).is_some() {
            Health::Unplaced
        } else if allocs.iter().any(|alloc| is_broken(alloc)) {
            if running > 0 { Health::Degraded } else { Health::Failed }
        } else if allocs.iter().any(|alloc| is_restarting(alloc)) {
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

    fn of_rollout(deployment: &Deployment) -> Option<Health> {
        match deployment.status {
            DeploymentStatus::Failed => Some(Health::DeploymentFailed),
            DeploymentStatus::Paused => Some(Health::Paused),
            DeploymentStatus::Running if awaits_promotion(deployment) => Some(Health::NeedsPromotion),
            DeploymentStatus::Running => Some(Health::Deploying),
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
            Health::DeploymentFailed => "deployment failed",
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

/// True if all canaries are healthy and only a person can promote them.
pub(crate) fn awaits_promotion(deployment: &Deployment) -> bool {
    let waiting =
        || deployment.task_groups.values().filter(|group| group.desired_canaries > 0 && !group.promoted);
    waiting().any(|group| !group.auto_promote)
        && waiting().all(|group| group.healthy_allocs >= group.desired_canaries)
}

pub(crate) fn runs_everywhere(job: &Job) -> bool {
    matches!(job.kind, JobType::System | JobType::Sysbatch)
}

/// The allocations that are alive, and those that ended and have no successor.
pub(crate) fn current_allocs<'a>(state: &'a State, job: &Job) -> Vec<&'a Allocation> {
    let mut alive = Vec::new();
    let mut newest: BTreeMap<_, &Allocation> = BTreeMap::new();
    let key = job.key();
    for alloc in state.allocs_of_job(&key).filter(|alloc| alloc.job_create_index == job.create_index) {
        if !alloc.terminal() {
            alive.push(&**alloc);
        }
        let known =
            newest.entry((&alloc.name, runs_everywhere(job).then_some(alloc.node_id))).or_insert(alloc);
        if (!alloc.terminal(), alloc.create_index) > (!known.terminal(), known.create_index) {
            *known = alloc;
        }
    }
    alive.extend(newest.into_values().filter(|alloc| {
        let count = job.group(&alloc.task_group).map_or(0, |group| group.count.unsigned_abs());
        let wanted = !job.stop && alloc.index().is_some_and(|index| index < count);
        let ended_itself = alloc.desired_status == DesiredStatus::Run
            || (alloc.client_status == ClientStatus::Failed && !runs_everywhere(job));
        alloc.terminal() && alloc.next_allocation.is_nil() && wanted && ended_itself
    }));
    alive
}

pub(crate) fn is_broken(alloc: &Allocation) -> bool {
    matches!(alloc.client_status, ClientStatus::Failed | ClientStatus::Lost | ClientStatus::Unknown)
}

pub(crate) fn is_restarting(alloc: &Allocation) -> bool {
    !alloc.terminal()
        && alloc.task_states.values().any(|task| task.restarts > 0 && task.state == TaskRunState::Pending)
}

/// The newest evaluation of a job, if it could not place everything or has left a blocked one.
pub(crate) fn failed_placement<'a>(state: &'a State, job: &Job) -> Option<&'a Evaluation> {
    let key = job.key();
    let blocked = state.evals_of_job(&key).any(|eval| eval.status == model::EvalStatus::Blocked);
    let failed = |eval: &&Arc<Evaluation>| !eval.failed_tg_allocs.is_empty();
    let decided = state.evals_of_job(&key).filter(|eval| failed(eval) || (!blocked && eval.terminal()));
    decided.max_by_key(|eval| (eval.modify_index, failed(eval))).filter(failed).map(|eval| &**eval)
}

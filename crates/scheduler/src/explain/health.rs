//! How a job is doing, in one word.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::condition::ConditionKind;
use model::{Allocation, DeploymentStatus, Evaluation, Job, JobStatus, Node, NodeStatus};
use sorting::Inserted;
use state::{JobSummary, State};

use super::current::may_be_worst;
use super::outcome::{has_work_cut_off, is_overcome};
use super::{
    Notice, awaits_promotion, current, is_broken, may_stall, paced, runs_everywhere, sort_living_first,
    volume_waits, worst,
};

/// How a job is doing, the most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// It needs attention.
    Needs(ConditionKind),
    Deploying,
    Pending,
    Running,
    /// It has failed, but an operator has acknowledged that, or a later run has succeeded.
    Past(ConditionKind),
    Complete,
    ScaledDown,
    Stopped,
}

impl Health {
    /// For a caller that keeps nothing between two snapshots.
    pub fn of(state: &State, job: &Job, summary: &JobSummary) -> Health {
        Health::evident(state, job, summary).or_stored(state, job)
    }

    /// Adds what the leader has found by watching the job.
    pub fn or_stored(self, state: &State, job: &Job) -> Health {
        match (self.conditions(state, job, |_| String::new()), self) {
            (Some(conditions), _) => Health::Needs(conditions.kind),
            (None, Health::Needs(kind)) => Health::Past(kind),
            _ => self,
        }
    }

    /// What a snapshot shows without a clock, and what needs no time to be sure.
    pub(super) fn evident(state: &State, job: &Job, summary: &JobSummary) -> Health {
        let own = Health::by_itself(state, job, summary, || {
            let mut all: Vec<_> = state.allocs_of_job(&job.key()).collect();
            all.iter().find(|alloc| may_be_worst(alloc))?;
            sort_living_first(&mut all);
            worst(&current(state, job, &all)).map(|alloc| &**alloc)
        });
        if may_stall(state, job) { own.or_stalled(state, job) } else { own }
    }

    /// Adds to [`Health::by_itself`] what depends on other jobs and on nodes.
    pub fn or_stalled(self, state: &State, job: &Job) -> Health {
        use ConditionKind::{Degraded, Failed, Restarting, Unplaced};
        let waits = paced(state, job);
        let is_explained = matches!(self, Health::Needs(Failed | Degraded | Unplaced | Restarting))
            && waits.iter().any(|notice| notice.kind == "maintenance")
            && super::maintenance::lacks_nothing_else(state, job);
        let kinds = kinds_of_waits(&waits).into_iter().map(Health::Needs);
        kinds.chain((!is_explained).then_some(self)).min().unwrap_or(self)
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
            return Health::Needs(ConditionKind::WaitsForVolume);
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

        // Placements on other nodes can bring the summary's count of a system job to 0 while one node still lacks room.
        let is_blocked =
            || state.evals_of_job(&job.key()).any(|eval| eval.status == model::EvalStatus::Blocked);
        if (queued > 0 || runs_everywhere(job) && is_blocked()) && failed_placement(state, job).is_some() {
            Health::Needs(ConditionKind::Unplaced)
        } else if worst.is_some_and(is_broken) {
            if running > 0 {
                Health::Needs(ConditionKind::Degraded)
            } else {
                Health::Needs(ConditionKind::Failed)
            }
        } else if worst.is_some() {
            Health::Needs(ConditionKind::Restarting)
        } else if let Some(health) = Health::of_rollout(state, job) {
            health
        } else if running > 0 {
            Health::Running
        } else if job.task_groups.iter().all(|group| group.count == 0) {
            Health::ScaledDown
        } else if starting == 0 && runs_everywhere(job) && failed_placement(state, job).is_some() {
            Health::Needs(ConditionKind::Unplaced)
        } else if job.status == JobStatus::Dead && job.kind != model::JobType::Service {
            if has_work_cut_off(state, job) { Health::Needs(ConditionKind::Failed) } else { Health::Complete }
        } else {
            Health::Pending
        }
    }

    /// The kind of this evident health, and those of the job's update that it hides.
    pub(super) fn kinds(self, state: &State, job: &Job) -> Vec<ConditionKind> {
        let Health::Needs(worst) = self else { return Vec::new() };
        let of_update = match Health::of_rollout(state, job) {
            Some(Health::Needs(kind)) if !job.stop => Some(kind),
            _ => None,
        };
        let waits = if may_stall(state, job) { kinds_of_waits(&paced(state, job)) } else { BTreeSet::new() };
        let hidden = of_update.into_iter().chain(waits);
        std::iter::once(worst).chain(hidden.filter(|kind| *kind != worst)).collect()
    }

    fn of_rollout(state: &State, job: &Job) -> Option<Health> {
        let deployment = state
            .latest_deployment(&job.key())
            .filter(|one| one.job_version == job.version || one.is_of(job))?;
        match deployment.status {
            DeploymentStatus::Failed => (!is_overcome(state, job, deployment))
                .then_some(Health::Needs(ConditionKind::DeploymentFailed)),
            DeploymentStatus::Paused => Some(Health::Needs(ConditionKind::Paused)),
            DeploymentStatus::Running if awaits_promotion(state, deployment) => {
                Some(Health::Needs(ConditionKind::NeedsPromotion))
            }
            DeploymentStatus::Running | DeploymentStatus::Pending | DeploymentStatus::Blocked => {
                Some(Health::Deploying)
            }
            DeploymentStatus::Successful | DeploymentStatus::Cancelled => None,
        }
    }

    pub fn needs_attention(self) -> bool {
        matches!(self, Health::Needs(_))
    }

    /// True if the job is not meant to do anything.
    pub fn is_at_rest(self) -> bool {
        self >= Health::Complete
    }

    /// A number that sorts as the values do.
    pub fn rank(self) -> i64 {
        let others =
            [Health::Deploying, Health::Pending, Health::Running, Health::Complete, Health::ScaledDown];
        match self {
            Health::Needs(kind) => i64::MIN + kind as i64,
            _ => others.iter().filter(|other| **other < self).count() as i64,
        }
    }

    pub fn word(self) -> &'static str {
        match self {
            Health::Needs(kind) | Health::Past(kind) => kind.as_str(),
            Health::Deploying => "deploying",
            Health::Pending => "pending",
            Health::Running => "running",
            Health::Complete => "complete",
            Health::ScaledDown => "scaled down",
            Health::Stopped => "stopped",
        }
    }
}

fn kinds_of_waits(notices: &[Notice]) -> BTreeSet<ConditionKind> {
    let kind =
        |notice: &Notice| if notice.is_planned { ConditionKind::Maintenance } else { ConditionKind::Stalled };
    notices.iter().filter(|notice| notice.needs_attention()).map(kind).inserted()
}

/// The notices that make a job [`ConditionKind::Stalled`].
pub fn stalls(state: &State, job: &Job) -> impl Iterator<Item = Notice> + use<> {
    paced(state, job).into_iter().filter(|notice| notice.needs_attention() && !notice.is_planned)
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

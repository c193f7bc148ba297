//! Says how far a job's present version has come, and why it will come no further.

use std::cell::OnceCell;
use std::cmp::Reverse;

use model::alloc::Leaving;
use model::{Allocation, Deployment, DeploymentStatus, EvalStatus, Job, JobStatus, JobType};
use sorting::SliceOrder;
use state::{Gate, State, Work};

use super::defect::Defect;
use super::failure::{Failure, failures};
use super::holds::has_queue;
use super::next_attempt::NextAttempt;
use super::waiting::{deployment_wait, gate};
use super::{Notice, Outlook};
use crate::places::NoAttempt;

/// The answer to `job wait`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Progress {
    /// All is as it was asked for.
    Settled,
    UnderWay,
    /// It will not be, for this reason, unless an operator acts.
    Halted(String),
}

/// Judges a job by its [groups](super::explain) and its [notices](super::notices).
pub fn progress(state: &State, job: &Job, groups_are_ready: bool, notices: &[Notice]) -> Progress {
    // Such a job has no allocations, and its notices say whether its queue is done.
    let is_queue = has_queue(job) && !job.stop;
    let is_undecided = state
        .evals_of_job(&job.key())
        .any(|eval| eval.status == EvalStatus::Pending && eval.wait_until_ns == 0);
    let can_be_whole = job.stop || !job.launches_children();
    // What an older version has left behind changes nothing about work that has ended.
    let has_ended = job.kind.runs_to_completion() && job.status == JobStatus::Dead && !job.stop;
    let harmless = if has_ended { Outlook::Attention } else { Outlook::Note };
    if (is_queue || can_be_whole && groups_are_ready)
        && notices.iter().all(|notice| notice.outlook <= harmless)
    {
        return if is_undecided { Progress::UnderWay } else { Progress::Settled };
    }
    let stopped =
        || notices.iter().find(|notice| notice.outlook == Outlook::Stopped).map(|notice| notice.text.clone());
    halted(state, job).filter(|_| !is_queue).or_else(stopped).map_or(Progress::UnderWay, Progress::Halted)
}

/// Why the present version will not reach its desired allocations unless an operator acts, in whole sentences.
pub fn halted(state: &State, job: &Job) -> Option<String> {
    if job.stop {
        return Some("The job is stopped.".to_owned());
    }
    if job.launches_children() {
        return Some("The job launches other jobs and has no allocations of its own.".to_owned());
    }
    if let Some(why) = failed_evaluation(state, job) {
        return Some(why);
    }
    if gate(state, job) >= Gate::Failed {
        return deployment_wait(state, job);
    }
    // An allocation of an older version is replaced by the update, whatever its own policy says.
    let mut present = failures(state, job).filter(|failure| failure.job_version == job.version);
    let last = present
        .find(|failure| matches!(failure.next, NextAttempt::Never(why) if why != NoAttempt::NotNeeded));
    last.map(|failure| failure.reason()).or_else(|| undone_work(state, job))
}

/// Names batch work that has ended before it was done, and gets no further attempt.
pub(super) fn undone_work(state: &State, job: &Job) -> Option<String> {
    let work = state.batch_work(job);
    if work.is_empty() && (&job.kind, job.status) == (&JobType::Sysbatch, JobStatus::Dead) {
        return Some("The job has found no node to run on.".to_owned());
    }
    let (alloc, _) = work.into_iter().find(|(_, work)| *work == Work::Undone)?;
    let (name, node) = (&alloc.name, &alloc.node_name);
    let ended = match alloc.leaving() {
        _ if alloc.ran_out_of_time() => format!("max_run_duration has ended {name} on {node}"),
        Some(Leaving::Drain) => format!("A drain of {node} has ended {name}"),
        Some(Leaving::Lost) => format!("The loss of {node} has ended {name}"),
        _ if alloc.stopped_by_operator() => format!("An operator has stopped {name} on {node}"),
        _ => format!("{name} has ended on {node}"),
    };
    let remedy =
        if job.parent_id.is_empty() { "`drover job run -force`" } else { "A new child of its parent" };
    Some(format!("{ended} before it was done. {remedy} does the work again."))
}

/// Says why the job's last evaluation has failed, if it has. What it was made for has then not happened.
pub fn failed_evaluation(state: &State, job: &Job) -> Option<String> {
    let key = job.key();
    let last =
        state.evals_of_job(&key).max_by_key(|eval| (eval.modify_index, eval.status != EvalStatus::Failed));
    let eval = last.filter(|eval| eval.status == EvalStatus::Failed)?;
    let (id, why) = (eval.id.short(), &eval.status_description);
    Some(format!("Evaluation {id} has failed: {why}. `drover job eval` tries again."))
}

/// True if the failed deployment of the present version leaves nothing for an operator to do. A new count says nothing
/// against the revision, so that is also true once its unhealthy allocations work or are replaced.
pub(super) fn is_overcome(state: &State, job: &Job, deployment: &Deployment) -> bool {
    let still_fails = |alloc: &Allocation| {
        alloc.deployment_id == deployment.id
            && alloc.verdict() == Some(false)
            && alloc.next_allocation.is_nil()
            && Defect::of(state, alloc).is_some()
    };
    state.mends_itself(deployment)
        || state.revisions(job).changes_only_counts()
            && !deployment.keeps_surplus()
            && !state.allocs_of_job(&job.key()).any(|alloc| still_fails(alloc))
}

/// The failed deployment of the present version or of the one before it, which `auto_revert` may have just replaced.
/// It comes with the failures of its allocations, the newest first.
pub fn failed_deployment<'a>(state: &'a State, job: &Job) -> Option<(&'a Deployment, Vec<Failure>)> {
    let key = job.key();
    let failed = state.deployments_of_job(&key).filter(|deployment| {
        let recent = deployment.job_version.saturating_add(1) >= job.version || deployment.is_of(job);
        deployment.job_create_index == job.create_index
            && deployment.status == DeploymentStatus::Failed
            && recent
            && !state.mends_itself(deployment)
    });
    let deployment = failed.max_by_key(|deployment| deployment.create_index)?;
    let mut own: Vec<_> =
        state.allocs_of_job(&key).filter(|alloc| alloc.deployment_id == deployment.id).collect();
    own.order_by_key(|alloc| (Reverse(alloc.create_index), alloc.index()));
    let places = OnceCell::new();
    Some((deployment, own.into_iter().filter_map(|alloc| Failure::among(state, alloc, &places)).collect()))
}

/// True if a drain has ended work of this version, which nothing does again. The allocation shows `complete` all the same.
pub(super) fn has_work_cut_off(state: &State, job: &Job) -> bool {
    state.allocs_of_job(&job.key()).any(|alloc| alloc.is_cut_off_by_drain())
        && state
            .batch_work(job)
            .iter()
            .any(|(alloc, work)| *work == Work::Undone && alloc.is_cut_off_by_drain())
}

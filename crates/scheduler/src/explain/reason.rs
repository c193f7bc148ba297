//! Puts into words why a job needs attention, beginning with the first cause.

use model::condition::ConditionKind;
use model::{DesiredStatus, Job, TaskGroup};
use state::State;

use super::volumes::stranded_volumes;
use super::wording::counted;
use super::{
    data_wait, deployment_wait, failed_evaluation, failed_placement, failures, missing_drivers, stalls,
    volume_waits,
};
use crate::feasible::MISSING_DRIVERS;

/// For a kind that [`super::Health::evident`] has found.
pub(super) fn of_evident(state: &State, job: &Job, kind: ConditionKind) -> String {
    let failure = || failures(state, job).next().map(|failure| failure.reason());
    let sentences: Vec<String> = match kind {
        ConditionKind::Unplaced if let Some(notice) = super::holds::late_nodes(state, job) => {
            vec![notice.text]
        }
        ConditionKind::Unplaced => first_causes(state, job)
            .into_iter()
            .chain(unplaced(state, job))
            .chain(eviction_advice(state, job))
            .collect(),
        ConditionKind::WaitsForVolume => {
            volume_waits(state, state.allocs_of_job(&job.key()).map(|alloc| &**alloc))
        }
        ConditionKind::Stalled => stalls(state, job).map(|notice| notice.text).collect(),
        ConditionKind::Maintenance => planned(state, job),
        ConditionKind::DeploymentFailed | ConditionKind::Paused | ConditionKind::NeedsPromotion => {
            deployment_wait(state, job).into_iter().chain(failure()).collect()
        }
        _ => failure().or_else(|| super::outcome::undone_work(state, job)).into_iter().collect(),
    };
    sentences.join(" ")
}

/// What an operator's maintenance means for the job.
pub(super) fn planned(state: &State, job: &Job) -> Vec<String> {
    super::paced(state, job)
        .into_iter()
        .filter(|notice| notice.is_planned)
        .map(|notice| notice.text)
        .collect()
}

/// For a place that should have its first allocation, although no evaluation has failed to place it.
pub(super) fn of_empty_place(state: &State, job: &Job, group: &TaskGroup) -> String {
    let why = match state.scheduler_configuration().pause_eval_broker {
        true => "An operator has paused the scheduler's evaluation broker.".to_owned(),
        false => {
            failed_evaluation(state, job).unwrap_or_else(|| "The scheduler has not placed it yet.".to_owned())
        }
    };
    format!("Group {} lacks an allocation. {why}", group.name)
}

/// What has taken an allocation from a job that now waits for a node.
pub(super) fn first_causes(state: &State, job: &Job) -> Vec<String> {
    let key = job.key();
    let is_short = |group: &str| {
        state
            .job_summary(&key)
            .and_then(|summary| summary.groups.get(group))
            .is_some_and(|counts| counts.queued > 0)
    };
    let evicted = state.allocs_of_job(&key).find(|alloc| {
        alloc.desired_status == DesiredStatus::Evict
            && alloc.next_allocation.is_nil()
            && is_short(&alloc.task_group)
    });
    // The reader may have no right to know of another namespace's job.
    let eviction = evicted.map(|alloc| {
        let other = state.alloc(alloc.preempted_by).filter(|other| other.namespace == job.namespace);
        let other =
            other.map_or_else(|| "a job".to_owned(), |other| format!("job {}, which is", other.job_id));
        format!("{} was evicted from {} for {other} of higher priority.", alloc.name, alloc.node_name)
    });
    let short = || job.task_groups.iter().filter(|group| is_short(&group.name));
    let volumes = short().find(|group| !group.volumes.is_empty());
    let stranded = volumes.and_then(|group| stranded_volumes(state, job, group));
    eviction
        .into_iter()
        .chain(stranded)
        .chain(short().find_map(|group| data_wait(state, job, group)))
        .collect()
}

/// The command that lets an unplaced job evict another namespace's work, if that would help.
pub(super) fn eviction_advice(state: &State, job: &Job) -> Option<String> {
    super::forbidden_eviction(state, job, failed_placement(state, job)?)
}

fn unplaced(state: &State, job: &Job) -> Option<String> {
    let (name, metric) = failed_placement(state, job)?.failed_tg_allocs.iter().next()?;
    let drivers = match job.group(name) {
        Some(group) if metric.constraint_filtered.contains_key(MISSING_DRIVERS) => {
            missing_drivers(state, job, group)
        }
        _ => Vec::new(),
    };
    let why =
        shortage(&metric.quota_exhausted, &metric.dimension_exhausted, &metric.constraint_filtered, &drivers);
    Some(format!("Group {name} cannot be placed: {why}."))
}

/// What kept the scheduler from placing a group. The numbers are those of nodes.
pub fn shortage<'a, N: std::fmt::Display + 'a>(
    quotas: impl IntoIterator<Item = &'a String>,
    exhausted: impl IntoIterator<Item = (&'a String, &'a N)>,
    filtered: impl IntoIterator<Item = (&'a String, &'a N)>,
    missing_drivers: &[String],
) -> String {
    let mut reasons: Vec<_> =
        quotas.into_iter().map(|what| format!("the quota is exhausted ({what})")).collect();
    reasons.extend(
        exhausted
            .into_iter()
            .map(|(what, nodes)| format!("{what} is exhausted on {}", counted(nodes, "node"))),
    );
    reasons.extend(
        filtered.into_iter().map(|(rule, nodes)| format!("“{rule}” excludes {}", counted(nodes, "node"))),
    );
    reasons.extend_from_slice(missing_drivers);
    if reasons.is_empty() {
        "no eligible node is in its datacenters and node pool".to_owned()
    } else {
        reasons.join("; ")
    }
}

//! Decides the count of a group from its `scaling` policy and from metrics. See `docs/reference/autoscaling.md`.
//!
//! One evaluation has three steps: the leader reads the [`Query`] of each check, [`Policy::decide`] turns the readings
//! into an [`Advice`], and [`next_event`] says what to write. All that the autoscaler remembers is in the group's
//! scaling events, so a new leader goes on where the old one stopped.

mod advice;
mod block;
mod event;
mod pause;
mod policy;
mod query;
mod schedule;
mod status;
mod strategy;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::job::{ScalingEvent, ScalingPolicy};
use model::{Allocation, ClientStatus, Job, JobStatus, JobType, TaskGroup};
use state::State;

pub use advice::Advice;
pub use block::PolicyError;
pub use event::{failure_event, next_event};
pub use pause::{Pause, Survey};
pub use policy::{Check, Policy};
pub use query::{Query, Usage, UsageQuery};
pub use status::status;

/// The points of each check by its name, oldest first, or why there are none.
pub type Readings = BTreeMap<String, Result<Vec<f64>, String>>;

/// The groups that the autoscaler looks after, with their policies. A policy without checks only sets limits. A
/// periodic or parameterized job runs nothing itself, and its children keep the count with which they were launched.
pub fn managed(job: &Job) -> impl Iterator<Item = (&TaskGroup, &ScalingPolicy)> {
    job.task_groups.iter().filter_map(|group| Some((group, policy_of(job, group)?)))
}

/// The policy of a group that is [`managed`].
pub fn policy_of<'a>(job: &Job, group: &'a TaskGroup) -> Option<&'a ScalingPolicy> {
    // A new count would run finished work again.
    let is_finished = matches!(job.kind, JobType::Batch | JobType::Sysbatch) && job.status == JobStatus::Dead;
    let is_scalable = !job.launches_children() && job.parent_id.is_empty() && !is_finished;
    group.scaling.as_ref().filter(|scaling| {
        is_scalable && scaling.enabled != Some(false) && scaling.policy.contains_key("check")
    })
}

/// The allocations of a group that run and are meant to.
pub fn running<'a>(state: &'a State, job: &Job, group: &str) -> Vec<&'a Arc<Allocation>> {
    state.allocs_of_job(&job.key()).filter(|alloc| alloc.task_group == group && runs(alloc)).collect()
}

fn runs(alloc: &Allocation) -> bool {
    !alloc.terminal() && alloc.client_status == ClientStatus::Running
}

/// The scaling events of a group, newest first.
fn events<'a>(state: &'a State, job: &Job, group: &str) -> &'a [ScalingEvent] {
    let events = state.scaling_events(&job.key()).and_then(|events| events.groups.get(group));
    events.map_or(&[], |events| events.as_slice())
}

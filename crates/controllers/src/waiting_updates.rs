//! Evaluates a job again when its update may go on, because the members that it has waited for serve.
//!
//! A verdict makes an evaluation in `apply`. A check, a turn of a restart or the end of a move does not, and listing all
//! that can free a group's budget was rejected: one forgotten case would leave an update waiting for its deadline.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use model::id::{JobKey, Seed};
use model::{Allocation, DeploymentStatus, EvalStatus, Evaluation, GroupDeployment, Job, Trigger};
use scheduler::places::Places;
use scheduler::stops::StopWait;
use state::State;

use crate::attention::jobs_on_changed_node;
use crate::leader::Now;

const EVERY_NS: i64 = 1_000_000_000;

#[derive(Default)]
pub struct WaitingUpdates {
    /// The state of the last look.
    known: State,
    /// Monotonic ns.
    look_at_ns: i64,
    /// These are looked at again although they have not changed, because their evaluation may have been lost.
    resumed: BTreeSet<JobKey>,
}

impl WaitingUpdates {
    /// The jobs that need an evaluation.
    pub fn tick<'a>(&mut self, state: &'a State, now: Now) -> Vec<&'a Job> {
        if now.ticks_ns < self.look_at_ns || self.known.index() == state.index() && self.resumed.is_empty() {
            return Vec::new();
        }
        self.look_at_ns = now.ticks_ns.saturating_add(EVERY_NS);
        let known = std::mem::replace(&mut self.known, state.clone());
        let mut keys = std::mem::take(&mut self.resumed);
        keys.extend(state.jobs_that_differ(&known).into_iter().cloned());
        let nodes = state.nodes_that_differ(&known).into_iter();
        let mut on_nodes = nodes.flat_map(|id| jobs_on_changed_node(state, &known, *id)).peekable();
        // This reads all allocations of those nodes, and most nodes are drained or lost while no update runs.
        if on_nodes.peek().is_some() && state.deployments().any(|own| own.status == DeploymentStatus::Running)
        {
            keys.extend(on_nodes);
        }
        let jobs = keys.iter().filter_map(|key| state.job(key)).map(|job| &**job);
        let jobs = Vec::from_iter(jobs.filter(|job| may_go_on(state, job, now.wall_ns)));
        self.resumed.extend(jobs.iter().map(|job| job.key()));
        jobs
    }
}

pub fn evaluation(state: &State, job: &Job, seed: Seed) -> Evaluation {
    let deployment = state.open_deployment(job);
    Evaluation {
        id: seed.eval_id(0),
        namespace: job.namespace.clone(),
        job_id: job.id.clone(),
        job_modify_index: job.job_modify_index,
        kind: job.kind.clone(),
        priority: deployment.map(|own| own.eval_priority).filter(|own| *own > 0).unwrap_or(job.priority),
        deployment_id: deployment.map(|own| own.id).unwrap_or_default(),
        triggered_by: Trigger::DeploymentWatcher,
        status: EvalStatus::Pending,
        ..Evaluation::default()
    }
}

fn may_go_on(state: &State, job: &Job, now_ns: i64) -> bool {
    let key = job.key();
    let running =
        state.open_deployment(job).filter(|own| own.status == DeploymentStatus::Running && !job.stop);
    let Some(deployment) = running else { return false };
    let is_coming = |eval: &Evaluation| eval.status == EvalStatus::Pending && eval.wait_until_ns <= now_ns;
    if state.evals_of_job(&key).any(|eval| is_coming(eval)) {
        return false;
    }
    // Without news, the scheduler would decide as it did, also if it could not carry out what the places show.
    let seen_index = state.evals_of_job(&key).map(|eval| eval.snapshot_index).max().unwrap_or(0);
    let has_news = |alloc: &Allocation| {
        alloc.modify_index > seen_index
            || state.services_of_alloc(alloc.id).any(|service| service.changed_index() > seen_index)
            || state.node(alloc.node_id).is_some_and(|node| node.modify_index > seen_index)
    };
    let is_left =
        |alloc: &Allocation| !alloc.is_of(job) && (!alloc.terminal() || alloc.awaits_rescheduling());
    if !state.allocs_of_job(&key).any(|alloc| is_left(alloc)) {
        return false;
    }
    let places = LazyCell::new(|| Places::at(state, job, now_ns));
    // An evaluation also starts the progress deadline of an update that has begun to wait.
    let is_untimed = |wait: &StopWait| {
        let group =
            state.alloc(wait.alloc_id).and_then(|alloc| deployment.task_groups.get(&alloc.task_group));
        group.is_some_and(GroupDeployment::lacks_deadline)
    };
    state.allocs_of_job(&key).any(|alloc| has_news(alloc))
        && (places.has_update_step || places.waits.iter().any(is_untimed))
}

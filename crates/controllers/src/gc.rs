//! Finds terminal objects that are old enough to be garbage-collected and no longer needed.

mod row_clock;

use std::collections::BTreeSet;

use model::{Allocation, Evaluation, JobType};
use sorting::Inserted;
use state::{Collect, State};

pub use row_clock::Ages;

/// Retention times of terminal objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Thresholds {
    /// Dead jobs.
    pub job_ns: i64,
    /// Evaluations and allocations that `batch_eval_ns` does not cover.
    pub eval_ns: i64,
    /// Evaluations and allocations of batch jobs, and allocations of sysbatch jobs.
    pub batch_eval_ns: i64,
    /// Finished deployments.
    pub deployment_ns: i64,
    /// Nodes that are down and empty.
    pub node_ns: i64,
}

impl Thresholds {
    /// Zero retention, for `system gc`.
    pub fn now() -> Self {
        Thresholds { job_ns: 0, eval_ns: 0, batch_eval_ns: 0, deployment_ns: 0, node_ns: 0 }
    }
}

/// The most objects of each kind in one raft command. The next round collects the rest.
pub const COLLECT_MAX: usize = 4_096;

/// The objects to collect now. Allocations go first, and the objects that they reference in a later round. A finished
/// job goes in one round with all that it has.
pub fn candidates(state: &State, ages: &Ages, thresholds: &Thresholds) -> Collect {
    let old = |time_ns, index, keep_ns| ages.reached(time_ns, index, keep_ns);
    let old_alloc = |alloc: &Allocation| {
        let batch = alloc.job.kind.runs_to_completion();
        let keep_ns = if batch { thresholds.batch_eval_ns } else { thresholds.eval_ns };
        !alloc.occupies() && old(alloc.modify_time_ns, alloc.modify_index, keep_ns)
    };
    let old_eval = |eval: &Evaluation| {
        let keep_ns = if eval.kind == JobType::Batch { thresholds.batch_eval_ns } else { thresholds.eval_ns };
        eval.terminal() && old(eval.modify_time_ns, eval.modify_index, keep_ns)
    };
    // A drain follows each allocation that it has moved to that allocation's successors.
    let draining = state.nodes().filter(|node| node.drain.is_some());
    let moving: BTreeSet<_> =
        draining.flat_map(|node| state.allocs_of_node(node.id)).map(|alloc| alloc.job_key()).inserted();
    let followed = |alloc: &Allocation| !moving.is_empty() && moving.contains(&alloc.job_key());
    // Without its row, the node's inventory would bring back an allocation that was stopped since the restore.
    let is_unreported =
        |alloc: &Allocation| state.node(alloc.node_id).is_some_and(|node| node.owes_inventory);
    let taken_over = jobs_that_nodes_may_bring_back(state, ages.wall_ns);
    let homes: BTreeSet<_> =
        state.jobs_with_files().flat_map(|job| state.homes(job).needed_allocs()).inserted();
    let needed = |alloc: &Allocation| {
        state.needs_alloc(alloc)
            || homes.contains(&alloc.id)
            || followed(alloc)
            || state.is_disk_awaited(alloc)
            || is_unreported(alloc)
            || taken_over(&alloc.job)
    };
    let allocs = state.allocs().filter(|alloc| old_alloc(alloc) && !needed(alloc));
    let mut collect =
        Collect { allocs: allocs.map(|alloc| alloc.id).take(COLLECT_MAX).collect(), ..Collect::default() };
    if collect.allocs.len() == COLLECT_MAX {
        return collect;
    }
    let evals = state.evals().filter(|eval| old_eval(eval) && state.allocs_of_eval(eval.id).next().is_none());
    collect.evals = evals.map(|eval| eval.id).take(COLLECT_MAX).collect();
    let ended = state.deployments().filter(|deployment| {
        old(deployment.modify_time_ns, deployment.modify_index, thresholds.deployment_ns)
            && !state.needs_deployment(deployment)
    });
    collect.deployments = ended.map(|deployment| deployment.id).take(COLLECT_MAX).collect();
    let finished = state.jobs().filter(|(key, job, _)| {
        state.is_finished(job)
            && old(job.submit_time_ns, job.job_modify_index, thresholds.job_ns)
            && state.allocs_of_job(key).all(|alloc| old_alloc(alloc))
            && state.evals_of_job(key).all(|eval| old_eval(eval))
            && !state.homes(job).keep_the_job() && !taken_over(job)
            // As in Nomad, a tag keeps its version, and so the job.
            && state.job_versions(key).iter().all(|version| version.version_tag.is_none())
    });
    collect.jobs = finished.map(|(key, ..)| key.clone()).take(COLLECT_MAX).collect();
    // After a restore, only such a node knows whether it has their volumes.
    let do_jobs_bring_volumes =
        std::cell::LazyCell::new(|| state.jobs().any(|(_, job, _)| job.brings_volumes()));
    let gone = state.nodes().filter(|node| {
        node.is_down()
            && old(
                node.status_updated_at.saturating_mul(1_000_000_000),
                node.modify_index,
                thresholds.node_ns,
            )
            && state.allocs_of_node(node.id).next().is_none()
            && state.awaited_data(node).is_none()
            && !(node.owes_inventory && *do_jobs_bring_volumes)
            // As a stranger it would be asked again, and bring back what was stopped and collected since the restore.
            && (node.owes_inventory || !state.asks_strangers(ages.wall_ns))
    });
    collect.nodes = gone.map(|node| node.id).take(COLLECT_MAX).collect();
    collect
}

/// Tells the work that was submitted between a backup and its restore, for as long as an inventory may still come. That
/// would bring a collected job back without the other nodes' allocations, whose work would then run again.
fn jobs_that_nodes_may_bring_back(state: &State, now_ns: i64) -> impl Fn(&model::Job) -> bool {
    let open = state
        .takeover()
        .filter(|_| state.asks_strangers(now_ns) || state.nodes().any(|node| node.owes_inventory));
    let indexes = open.map(|takeover| takeover.saved_index + 1..=state.restored_index());
    move |job| {
        job.kind.runs_to_completion()
            && indexes.as_ref().is_some_and(|indexes| indexes.contains(&job.create_index))
    }
}

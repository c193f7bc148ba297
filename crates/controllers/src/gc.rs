//! Finds terminal objects that are old enough to be garbage-collected and no longer needed.

mod row_clock;

use model::{Allocation, ClientStatus, DesiredStatus, EvalStatus, Job, JobStatus, JobType};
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

/// Whether a job's next evaluation has to know of an allocation that has ended.
fn needs(job: &Job, alloc: &Allocation) -> bool {
    if job.stop || job.status == JobStatus::Dead || job.create_index != alloc.job_create_index {
        return false;
    }
    match alloc.job.kind {
        // The allocation records finished work, which must not run again.
        JobType::Batch | JobType::Sysbatch => job.version == alloc.job_version,
        // A failed allocation without a successor holds the rescheduling state.
        _ => {
            alloc.desired_status == DesiredStatus::Run
                && alloc.client_status == ClientStatus::Failed
                && alloc.next_allocation.is_nil()
        }
    }
}

/// The most objects of each kind in one raft command. The next round collects the rest.
pub const COLLECT_MAX: usize = 4_096;

/// The objects to collect now. Allocations go first; the objects that they reference go in a later round.
pub fn candidates(state: &State, ages: &Ages, thresholds: &Thresholds) -> Collect {
    let mut collect = Collect::default();
    let old = |time_ns, index, keep_ns| ages.reached(time_ns, index, keep_ns);
    for alloc in state.allocs() {
        let keep_ns = match alloc.job.kind {
            JobType::Batch | JobType::Sysbatch => thresholds.batch_eval_ns,
            _ => thresholds.eval_ns,
        };
        let needed = state.job(&alloc.job_key()).is_some_and(|job| needs(job, alloc));
        if alloc.client_status.terminal() && !needed && old(alloc.modify_time_ns, alloc.modify_index, keep_ns)
        {
            collect.allocs.push(alloc.id);
        }
        if collect.allocs.len() >= COLLECT_MAX {
            return collect;
        }
    }
    let unused = |eval: &model::Evaluation| state.allocs_of_eval(eval.id).next().is_none();
    let ended = |eval: &&std::sync::Arc<model::Evaluation>| {
        let keep_ns = if eval.kind == JobType::Batch { thresholds.batch_eval_ns } else { thresholds.eval_ns };
        eval.terminal()
            && eval.status != EvalStatus::Blocked
            && old(eval.modify_time_ns, eval.modify_index, keep_ns)
            && unused(eval)
    };
    collect.evals = state.evals().filter(ended).map(|eval| eval.id).take(COLLECT_MAX).collect();
    let finished = state.deployments().filter(|deployment| {
        !deployment.status.active()
            && old(deployment.modify_time_ns, deployment.modify_index, thresholds.deployment_ns)
    });
    collect.deployments = finished.map(|deployment| deployment.id).take(COLLECT_MAX).collect();
    let dead = state.jobs().filter(|(key, job, _)| {
        job.reported_status() == JobStatus::Dead
            && old(job.submit_time_ns, job.job_modify_index, thresholds.job_ns)
            && state.allocs_of_job(key).next().is_none()
            && state.evals_of_job(key).next().is_none()
    });
    collect.jobs = dead.map(|(key, ..)| key.clone()).take(COLLECT_MAX).collect();
    let gone = state.nodes().filter(|node| {
        node.is_down()
            && !node.volume_claims.iter().any(|claim| state.claim_holds(claim))
            && old(
                node.status_updated_at.saturating_mul(1_000_000_000),
                node.modify_index,
                thresholds.node_ns,
            )
            && state.allocs_of_node(node.id).next().is_none()
    });
    collect.nodes = gone.map(|node| node.id).take(COLLECT_MAX).collect();
    collect
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    #[test]
    fn ended_allocations_that_a_job_needs() {
        let job = |kind: JobType| Job { kind, create_index: 3, status: JobStatus::Running, ..Job::default() };
        let ended = |kind: JobType, client_status| Allocation {
            job: Arc::new(job(kind)),
            job_create_index: 3,
            client_status,
            ..Allocation::default()
        };
        let service = |alloc: &Allocation| needs(&job(JobType::Service), alloc);
        let failed = ended(JobType::Service, ClientStatus::Failed);
        assert!(service(&failed));
        assert!(!service(&Allocation { desired_status: DesiredStatus::Stop, ..failed.clone() }));
        assert!(!service(&Allocation { job_create_index: 2, ..failed.clone() }));
        assert!(!needs(&Job { stop: true, ..job(JobType::Service) }, &failed));
        assert!(!service(&ended(JobType::Service, ClientStatus::Complete)));
        let done = ended(JobType::Batch, ClientStatus::Complete);
        assert!(needs(&job(JobType::Batch), &done));
        assert!(!needs(&Job { version: 1, ..job(JobType::Batch) }, &done));
    }
}

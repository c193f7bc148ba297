//! The scheduler configuration that applies to one job.

use model::operator::SchedulerAlgorithm;
use model::{Job, JobType, ingress};
use state::State;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Settings {
    /// The node pool's setting overrides the cluster's.
    pub(crate) algorithm: SchedulerAlgorithm,
    /// Tasks may use more memory than they reserve. The node pool's setting overrides the cluster's.
    pub(super) oversubscribed: bool,
    /// Preemption is enabled for this job type.
    pub(crate) preempts: bool,
    /// Preemption may also evict the allocations of other namespaces.
    pub(crate) preempts_others: bool,
}

impl Settings {
    pub(crate) fn of(state: &State, job: &Job) -> Self {
        let cluster = state.scheduler_configuration();
        let pool = state.node_pool(&job.node_pool).and_then(|pool| pool.scheduler).unwrap_or_default();
        let preemption = &cluster.preemption;
        Settings {
            algorithm: pool.algorithm.unwrap_or(cluster.algorithm),
            oversubscribed: pool.memory_oversubscription.unwrap_or(cluster.memory_oversubscription),
            preempts: match job.kind {
                JobType::Service => preemption.service,
                JobType::Batch => preemption.batch,
                JobType::System => preemption.system,
                JobType::Sysbatch => preemption.sysbatch,
                _ => false,
            },
            preempts_others: may_preempt_others(state, job),
        }
    }
}

/// Each team chooses its own priorities, so they say nothing about another team's work. Without ACLs there are no teams.
/// The bootstrap tells whether there are ACLs, because every server must find the same from the state alone.
fn may_preempt_others(state: &State, job: &Job) -> bool {
    state.acl().bootstrap_index == 0
        || ingress::is_proxy(job)
        || state.namespace(&job.namespace).is_some_and(|namespace| namespace.preempt_others)
}

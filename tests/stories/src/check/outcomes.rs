//! A batch job that has ended has one outcome, which `job wait` and `depends_on` both report.

use std::collections::BTreeSet;

use model::job::{Dependency, DependencyCondition};
use model::{JobStatus, JobType};
use scheduler::explain::{self, Progress};
use state::State;

use super::hangs::Facts;
use super::{allocs_of, has_succeeded, is_of};

pub(super) fn unreported(state: &State, facts: &mut Facts) {
    for (_, job, _) in state.jobs() {
        let is_batch = matches!(job.kind, JobType::Batch | JobType::Sysbatch);
        let is_over = || {
            // An operator's stop asks for the work again, unless the node then reports that it had ended.
            let done = allocs_of(state, job.key())
                .filter(|alloc| is_of(job, alloc) && has_succeeded(alloc) && !alloc.stopped_by_operator());
            let names: BTreeSet<_> = done.map(|alloc| &alloc.name).collect();
            !names.is_empty()
                && names.len() as i64 == job.task_groups.iter().map(|group| group.count).sum::<i64>()
        };
        if (&job.kind, job.status) == (&JobType::Batch, JobStatus::Pending)
            && job.hold.is_none()
            && !state.allocs_of_job(&job.key()).any(|alloc| alloc.occupies())
            && is_over()
        {
            facts.push(("a batch job stays pending although its work is done", job.id.clone()));
        }
        if !is_batch || job.status != JobStatus::Dead || job.stop {
            continue;
        }
        let groups = explain::explain(state, job);
        if explain::progress(
            state,
            job,
            groups.iter().all(explain::GroupExplanation::is_ready),
            &explain::notices(state, job),
        ) == Progress::UnderWay
        {
            facts.push(("job wait goes on waiting for batch work that has ended", job.id.clone()));
        }
        let is_done = groups.iter().any(|group| group.wanted > 0)
            && groups.iter().all(|group| group.ready >= group.wanted);
        let complete =
            Dependency { job: job.id.clone(), condition: DependencyCondition::Complete, meta: None };
        if is_done != state.unmet(&job.namespace, &complete).is_none() {
            facts.push(("job wait and depends_on disagree about batch work that has ended", job.id.clone()));
        }
    }
}

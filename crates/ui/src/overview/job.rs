//! A job in the overview.

use std::sync::{Arc, OnceLock};

use model::{Job, JobKey, JobStatus, JobType};
use scheduler::explain::{failing_check_count, may_stall};
use state::State;

use super::JobAllocs;
use crate::health::Health;
use crate::part::counts::{Counts, Generation};

/// A job with copies of the fields that lists filter and sort by. Methods take the snapshot of the overview.
pub(crate) struct JobRow {
    pub(crate) key: JobKey,
    pub(crate) job: Arc<Job>,
    pub(crate) id: Box<str>,
    /// The id and the name in lower case.
    pub(crate) searched: Box<str>,
    pub(crate) parent_id: Box<str>,
    pub(crate) node_pool: Box<str>,
    pub(crate) health: Health,
    pub(crate) status: JobStatus,
    pub(crate) scheduler: JobType,
    /// See [`kind`].
    pub(crate) kind: Box<str>,
    pub(crate) submit_time_ns: i64,
    pub(crate) running: i64,
    may_stall: bool,
    allocs: OnceLock<Box<JobAllocs>>,
    allocs_changed_ns: OnceLock<i64>,
}

impl JobRow {
    pub(super) fn of(state: &State, key: &JobKey) -> Option<JobRow> {
        let (job, summary) = (state.job(key)?, state.job_summary(key)?);
        let searched = if job.name == job.id { &job.id } else { &format!("{}\n{}", job.id, job.name) };
        let mut row = JobRow {
            key: key.clone(),
            job: job.clone(),
            id: job.id.as_str().into(),
            searched: searched.to_lowercase().into(),
            parent_id: job.parent_id.as_str().into(),
            node_pool: job.node_pool.as_str().into(),
            health: Health::Pending,
            status: job.reported_status(),
            scheduler: job.kind.clone(),
            kind: kind(job).into(),
            submit_time_ns: job.submit_time_ns,
            running: summary.groups.values().map(|group| group.running).sum(),
            may_stall: may_stall(state, job),
            allocs: OnceLock::new(),
            allocs_changed_ns: OnceLock::new(),
        };
        row.health = Health::by_itself(state, job, summary, || row.allocs(state).worst.as_deref());
        Some(row)
    }

    /// The health with what the row cannot keep: waits for other jobs, and the stored condition.
    pub(crate) fn health_in(&self, state: &State) -> Health {
        let evident = if self.may_stall { self.health.or_stalled(state, &self.job) } else { self.health };
        evident.or_stored(state, &self.job)
    }

    pub(crate) fn allocs(&self, state: &State) -> &JobAllocs {
        self.allocs.get_or_init(|| Box::new(JobAllocs::of(state, &self.job)))
    }

    /// The counts of a group or of the whole job. A check's result does not renew the row, so it is read here.
    pub(crate) fn counts(&self, state: &State, group: Option<&str>) -> Counts {
        let allocs = self.allocs(state);
        let mut counts = group.map_or(allocs.counts, |name| allocs.counts_of(name));
        if self.health_in(state) < Health::Running {
            let of_group =
                allocs.running.iter().filter(|alloc| group.is_none_or(|name| alloc.task_group == name));
            for alloc in of_group.filter(|alloc| failing_check_count(state, alloc) > 0) {
                counts.add(Generation::of(alloc, &self.job), "running", -1);
                counts.add(Generation::of(alloc, &self.job), "unhealthy", 1);
            }
        }
        counts
    }

    /// When one of the job's allocations last changed; 0 if it has none.
    pub(crate) fn allocs_changed_ns(&self, state: &State) -> i64 {
        let newest = || state.allocs_of_job(&self.key).map(|alloc| alloc.modify_time_ns).max().unwrap_or(0);
        *self.allocs_changed_ns.get_or_init(newest)
    }
}

/// The job's type, or how it launches other jobs.
pub(crate) fn kind(job: &Job) -> &str {
    match job.launches_children() {
        true if job.parameterized_job.is_some() && !job.dispatched => "parameterized",
        true => "periodic",
        false => job.kind.as_str(),
    }
}

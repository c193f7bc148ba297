//! What a server's configuration allows of jobs, searches and the event stream.

use model::job::canonicalize::DEFAULT_PRIORITY;
use model::job::submission::SOURCE_MAX;
use model::job::validate::{JOB_MAX_COUNT, PRIORITY_MAX};

/// The limits of one server. For writes, those of the leader count.
#[derive(Debug, Clone)]
pub struct Limits {
    /// Of a job that names none.
    pub default_priority: i64,
    /// Of jobs.
    pub priority_max: i64,
    /// The sum of a job's counts.
    pub count_max: i64,
    /// Of a job's source that is kept, bytes.
    pub source_max: usize,
    /// Commands whose events a new listener gets; `None` without an event stream.
    pub event_buffer: Option<usize>,
    /// Of the fuzzy search.
    pub search: SearchLimits,
}

/// The limits of the fuzzy search.
#[derive(Debug, Clone, Copy)]
pub struct SearchLimits {
    /// Whether it is offered.
    pub fuzzy: bool,
    /// Shortest text that is searched for, bytes.
    pub text_min: usize,
    /// Objects of each context that are looked at.
    pub objects_max: usize,
    /// Matches of each kind in an answer.
    pub matches_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            default_priority: DEFAULT_PRIORITY,
            priority_max: PRIORITY_MAX,
            count_max: JOB_MAX_COUNT,
            source_max: SOURCE_MAX,
            event_buffer: Some(100),
            search: SearchLimits { fuzzy: true, text_min: 2, objects_max: usize::MAX, matches_max: 20 },
        }
    }
}

impl Limits {
    /// A job with the default priority, unless it names one.
    pub(crate) fn with_priority(&self, job: api::job::Job) -> api::job::Job {
        let named = job.priority.filter(|priority| *priority != 0);
        api::job::Job { priority: named.or(Some(self.default_priority)), ..job }
    }
}

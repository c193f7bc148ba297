//! Configurable limits on jobs, searches and the event stream.

use model::job::defaults::DEFAULT_PRIORITY;
use model::job::submission::SOURCE_MAX;
use model::job::validate::{JOB_MAX_COUNT, PRIORITY_MAX};

/// The limits of one server. Writes are checked against the leader's.
#[derive(Debug, Clone)]
pub struct Limits {
    /// The priority of a job that sets none.
    pub default_priority: i64,
    /// Maximum job priority.
    pub priority_max: i64,
    /// Maximum sum of a job's group counts.
    pub count_max: i64,
    /// Evaluations that may wait for a worker before new jobs are held back.
    pub eval_backlog_max: usize,
    /// Maximum size of a stored job source, in bytes.
    pub source_max: usize,
    /// Number of past commands replayed to a new subscriber. `None` disables the event stream.
    pub event_buffer: Option<usize>,
    /// Bytes that all answers under way may hold.
    pub answer_memory: usize,
    pub search: SearchLimits,
}

/// The limits of the fuzzy search.
#[derive(Debug, Clone, Copy)]
pub struct SearchLimits {
    /// Whether fuzzy search is enabled.
    pub fuzzy: bool,
    /// Minimum length of the search text, in bytes.
    pub text_min: usize,
    /// Maximum number of objects examined per context.
    pub objects_max: usize,
    /// Maximum number of matches returned per kind.
    pub matches_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            default_priority: DEFAULT_PRIORITY,
            priority_max: PRIORITY_MAX,
            count_max: JOB_MAX_COUNT,
            eval_backlog_max: 100_000,
            source_max: SOURCE_MAX,
            event_buffer: Some(100),
            answer_memory: (runtime::machine::own_memory() / 4).try_into().unwrap_or(usize::MAX),
            search: SearchLimits { fuzzy: true, text_min: 2, objects_max: usize::MAX, matches_max: 20 },
        }
    }
}

impl Limits {
    /// Applies the default priority to a job that sets none.
    pub(crate) fn with_priority(&self, job: api::job::Job) -> api::job::Job {
        let named = job.priority.filter(|priority| *priority != 0);
        api::job::Job { priority: named.or(Some(self.default_priority)), ..job }
    }
}

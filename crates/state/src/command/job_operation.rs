//! Commands that change one existing job. Add a new one here and implement it in `apply/job_operation.rs`. Changes to
//! anything else go into `operation.rs`; [`crate::command`] has the full rule.
//!
//! Variants and fields are frozen once released.

use std::collections::BTreeMap;

use model::id::{EvalId, JobKey};
use model::job::Origin;
use model::job::scaling::ScalingEvent;
use model::{Evaluation, Job};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum JobOperation {
    /// Tags a job version.
    Tag {
        job: JobKey,
        /// Unique within the job.
        name: String,
        /// Defaults to the latest version.
        version: Option<u64>,
        description: String,
    },
    /// Removes a version tag.
    Untag { job: JobKey, name: String },
    /// Marks a version as stable or unstable.
    SetStability { job: JobKey, version: u64, stable: bool },
    /// Changes a group's count, or only records the event if `count` is `None`.
    Scale {
        job: JobKey,
        group: String,
        count: Option<i64>,
        event: ScalingEvent,
        /// Check-and-set: the job's `job_modify_index`.
        enforce_index: Option<u64>,
        /// Created if there is a new count.
        eval: Box<Evaluation>,
        /// Who asks for the new version.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        origin: Option<Box<Origin>>,
    },
    /// Like `Scale` for several groups, whose new counts make one version.
    ScaleGroups { scaling: Box<Scaling> },
    /// Launches a periodic job's child and records the time atomically, so a leader change cannot lose or repeat a
    /// launch.
    LaunchPeriodic {
        /// The leader's tenure for a scheduled launch; `None` for a forced one.
        tenure: Option<u64>,
        /// The parent job.
        job: JobKey,
        launch_ns: i64,
        /// Id of the child's evaluation.
        eval_id: EvalId,
    },
}

/// New counts and scaling events for groups of one job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Scaling {
    pub job: JobKey,
    /// By group. An event with a count changes the group's count.
    pub events: BTreeMap<String, ScalingEvent>,
    /// Check-and-set: the job's `job_modify_index`.
    pub enforce_index: Option<u64>,
    /// The leader's `job_max_count`. Two requests may each have been admitted without the other's count.
    pub count_max: Option<i64>,
    /// Created if there is a new count.
    pub eval: Evaluation,
    /// Who asks for the new version.
    pub origin: Option<Box<Origin>>,
}

impl Scaling {
    /// True unless it only records events.
    pub fn has_counts(&self) -> bool {
        self.events.values().any(|event| event.count.is_some())
    }

    /// True if a group of the job gets a higher count.
    pub fn raises(&self, job: &Job) -> bool {
        self.events.iter().any(|(name, event)| event.count > job.group(name).map(|group| group.count))
    }

    /// The job with the new counts.
    ///
    /// # Errors
    /// The limit that it would be past. A job that is past one already can still be made smaller.
    pub fn applied_to(&self, job: &Job) -> Result<Job, String> {
        let mut scaled = job.clone();
        for group in &mut scaled.task_groups {
            group.count = self.events.get(&group.name).and_then(|event| event.count).unwrap_or(group.count);
        }
        let fault = self.count_max.filter(|_| self.raises(job)).and_then(|max| scaled.total_fault(max));
        fault.map_or(Ok(scaled), Err)
    }
}

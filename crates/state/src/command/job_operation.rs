//! Commands that change one existing job. Add a new one here and implement it in `apply/job_operation.rs`. Changes to
//! anything else go into `operation.rs`; [`crate::command`] has the full rule.
//!
//! Variants and fields are frozen once released.

use model::Evaluation;
use model::id::{EvalId, JobKey};
use model::job::Origin;
use model::job::scaling::ScalingEvent;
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

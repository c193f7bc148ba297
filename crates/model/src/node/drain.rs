//! Node drains.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::eval::named;
use crate::job::Job;
use crate::node::Eligibility;
use crate::{JobKey, Node};

named!(
    DrainStatus {
        #[default]
        Draining = "draining",
        /// Nothing is left to move.
        Complete = "complete",
        /// Ended by an operator.
        Canceled = "canceled",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DrainStrategy {
    /// How long allocations may take to migrate. Negative stops them at once, and 0 means no deadline.
    pub deadline_ns: i64,
    /// Leave allocations of system jobs where they are.
    pub ignore_system_jobs: bool,
    /// When the remaining allocations are stopped, ns since 1970; 0 for never.
    pub force_deadline_ns: i64,
    /// When the drain began, ns since 1970.
    pub started_at_ns: i64,
    /// The jobs whose protected groups it treats like any others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unprotected: Vec<JobKey>,
}

impl DrainStrategy {
    /// True if the operator has overruled the job's protection, with `-force` or `-unprotect`.
    pub fn unprotects(&self, job: &JobKey) -> bool {
        self.deadline_ns < 0 || self.unprotected.contains(job)
    }

    /// True if the remaining allocations must be stopped now.
    pub fn forced(&self, now_ns: i64) -> bool {
        self.deadline_ns < 0 || (self.force_deadline_ns > 0 && self.force_deadline_ns <= now_ns)
    }

    /// True for jobs whose allocations may stay.
    pub fn ignores(&self, job: &Job) -> bool {
        self.ignore_system_jobs && job.kind.runs_on_every_node()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct LastDrain {
    pub started_at_ns: i64,
    pub updated_at_ns: i64,
    pub status: DrainStatus,
    /// Accessor id of the token that requested the drain.
    pub accessor_id: String,
    pub meta: BTreeMap<String, String>,
}

impl Node {
    /// True from an operator's drain until the node takes work again.
    pub fn is_under_maintenance(&self) -> bool {
        let was_drained = self.eligibility == Eligibility::Ineligible
            && self.last_drain.as_ref().is_some_and(|last| last.status == DrainStatus::Complete);
        // An agent that drains its node whenever it ends says nothing about a plan.
        (self.drain.is_some() || was_drained) && self.shutdown_drain.is_none()
    }
}

//! An evaluation: a request for the scheduler to reconcile a job, placing and stopping allocations as needed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ByGroup;
use crate::id::{DeploymentId, EvalId, JobKey, NodeId};
use crate::job::JobType;
use crate::metric::AllocMetric;

macro_rules! named {
    ($(#[$doc:meta])* $name:ident { $($(#[$vdoc:meta])* $variant:ident = $text:literal),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
        pub enum $name { $($(#[$vdoc])* $variant),+ }

        impl $name {
            /// The name in the API.
            pub fn as_str(self) -> &'static str {
                match self { $($name::$variant => $text),+ }
            }
        }

        impl $crate::Named for $name {
            fn from_name(name: &str) -> Option<Self> {
                match name { $($text => Some($name::$variant),)+ _ => None }
            }

            fn name(self) -> &'static str {
                self.as_str()
            }
        }
    };
}
pub(crate) use named;

named!(
    EvalStatus {
        /// Waits for a worker.
        #[default]
        Pending = "pending",
        /// Waits for capacity.
        Blocked = "blocked",
        Complete = "complete",
        Failed = "failed",
        /// Superseded by a newer evaluation.
        Canceled = "canceled",
    }
);

named!(
    /// Why an evaluation was created.
    Trigger {
        #[default]
        JobRegister = "job-register",
        JobDeregister = "job-deregister",
        /// A node joined, left or changed.
        NodeUpdate = "node-update",
        /// Allocations could not be placed and wait for capacity.
        QueuedAllocs = "queued-allocs",
        /// An operator stopped an allocation.
        AllocStop = "alloc-stop",
        AllocFailure = "alloc-failure",
        /// A periodic job launched a child.
        PeriodicJob = "periodic-job",
        /// A group's count was changed.
        JobScaling = "job-scaling",
        /// A deployment changed.
        DeploymentWatcher = "deployment-watcher",
        /// The plan was trimmed too often.
        MaxPlanAttempts = "max-plan-attempts",
        NodeDrain = "node-drain",
        Preemption = "preemption",
        /// A node has been disconnected for longer than its allocations allow.
        MaxDisconnectTimeout = "max-disconnect-timeout",
        /// A disconnected node came back.
        Reconnect = "reconnect",
        /// An evaluation failed and is tried again.
        FailedFollowUp = "failed-follow-up",
    }
);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Evaluation {
    pub id: EvalId,
    pub namespace: String,
    /// Defaults to the job's priority.
    pub priority: i64,
    /// Selects the scheduler.
    pub kind: JobType,
    pub triggered_by: Trigger,
    pub job_id: String,
    /// The job's `job_modify_index` when the evaluation was created.
    pub job_modify_index: u64,
    /// The node that triggered the evaluation, or nil.
    pub node_id: NodeId,
    pub node_modify_index: u64,
    pub deployment_id: DeploymentId,
    pub status: EvalStatus,
    pub status_description: String,
    /// Earliest processing time, ns since 1970; 0 for no delay.
    pub wait_until_ns: i64,
    pub next_eval: EvalId,
    pub previous_eval: EvalId,
    /// The blocked evaluation created for allocations that could not be placed.
    pub blocked_eval: EvalId,
    /// Metrics of failed placements. Boxed, because a map with one entry may allocate space for four.
    pub failed_tg_allocs: ByGroup<Box<AllocMetric>>,
    /// Whether each computed node class that was checked is feasible.
    pub class_eligibility: BTreeMap<String, bool>,
    /// True if a constraint uses an attribute that is unique to a node.
    pub escaped_computed_class: bool,
    /// The quota that refused a placement; empty if none did.
    pub quota_limit_reached: String,
    /// The planned changes by group, kept once the evaluation is complete.
    pub plan_annotations: Option<BTreeMap<String, DesiredUpdates>>,
    /// Metrics of each group's first placement. Stored once here; the API shows them on every allocation.
    pub placed_metrics: ByGroup<Box<AllocMetric>>,
    /// Allocations not yet placed.
    pub queued_allocations: ByGroup<i64>,
    /// Index of the state that the scheduler used.
    pub snapshot_index: u64,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
    /// W3C traceparent of the request that caused it; empty when nothing is traced.
    pub trace: String,
}

impl Evaluation {
    /// For the evaluation that an allocation names: false if it has only updated that allocation in place.
    pub fn has_placed(&self, alloc: &crate::Allocation) -> bool {
        self.create_index <= alloc.create_index
    }

    /// The priority with which it competes for room. Its own holds only for the version for which it was made.
    pub fn priority_in_force(&self, job: Option<&crate::Job>) -> i64 {
        job.filter(|job| job.job_modify_index > self.job_modify_index)
            .map_or(self.priority, |job| job.priority)
    }

    pub fn job_key(&self) -> JobKey {
        JobKey::new(&self.namespace, &self.job_id)
    }

    /// True if the evaluation will not be processed again.
    pub fn terminal(&self) -> bool {
        matches!(self.status, EvalStatus::Complete | EvalStatus::Failed | EvalStatus::Canceled)
    }

    /// True if the evaluation waits for capacity on one specific node, as those of system jobs do.
    pub fn waits_for_node(&self) -> bool {
        self.kind.runs_on_every_node() && !self.node_id.is_nil()
    }
}

/// Counts of a plan's changes to one group: `DesiredTGUpdates`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct DesiredUpdates {
    /// Left unchanged.
    pub ignore: u64,
    pub place: u64,
    pub migrate: u64,
    pub stop: u64,
    /// Updated without a restart.
    pub in_place_update: u64,
    /// Stopped and replaced.
    pub destructive_update: u64,
    pub canary: u64,
    pub preemptions: u64,
    pub disconnect: u64,
    pub reconnect: u64,
    pub reschedule_now: u64,
    pub reschedule_later: u64,
}

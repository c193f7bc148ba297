//! A plan: the scheduler's proposed changes. It refers to ids, nodes and ports, and never contains whole jobs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::alloc::{Allocation, ClientStatus, Leaving};
use crate::deployment::{Deployment, DeploymentStatusUpdate};
use crate::eval::{Evaluation, Trigger};
use crate::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
use crate::job::Directory;
use crate::resources::Assigned;

/// The changes proposed by one evaluation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Plan {
    pub eval_id: EvalId,
    pub job: JobKey,
    pub job_create_index: u64,
    /// The job version of the placements.
    pub job_version: u64,
    /// Index of the state that the scheduler used.
    pub snapshot_index: u64,
    pub stops: Vec<PlannedStop>,
    pub placements: Vec<Placement>,
    pub in_place: Vec<InPlaceUpdate>,
    /// Updates to allocations that are neither stopped nor replaced.
    pub marks: Vec<Mark>,
    /// Deployment to create.
    pub deployment: Option<Deployment>,
    /// Deployments that end with this plan.
    pub deployment_updates: Vec<DeploymentStatusUpdate>,
    /// The deployment that the scheduler saw running. The plan is stale once that is paused or has ended.
    pub running_deployment: DeploymentId,
    /// New totals for groups of the running deployment.
    pub totals: Vec<GroupTotal>,
    /// Apply the plan only if every placement fits.
    pub all_at_once: bool,
}

impl Plan {
    pub fn is_empty(&self) -> bool {
        self.stops.is_empty()
            && self.placements.is_empty()
            && self.in_place.is_empty()
            && self.marks.is_empty()
            && self.deployment.is_none()
            && self.deployment_updates.is_empty()
            && self.totals.is_empty()
    }

    /// True for an evaluation of a job that this plan preempts. It is needed also if only a part of the plan is applied.
    pub fn is_for_preempted(&self, eval: &Evaluation) -> bool {
        eval.triggered_by == Trigger::Preemption && eval.id != self.eval_id
    }
}

/// How many healthy allocations and canaries a deployment needs of one group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct GroupTotal {
    pub group: String,
    pub desired_total: i64,
    pub desired_canaries: i64,
    /// The update waits for other members, and has no progress deadline yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub starts_deadline: bool,
}

/// An allocation to stop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct PlannedStop {
    pub alloc_id: AllocId,
    /// `None` in the plans of earlier releases.
    pub why: Option<Leaving>,
    /// The sentence for `why`, which servers of earlier releases need.
    pub description: String,
    /// The new client status, if no agent will report on the allocation again.
    pub client_status: Option<ClientStatus>,
    /// The evaluation that will place a delayed replacement.
    pub follow_up_eval: EvalId,
}

impl PlannedStop {
    pub fn new(alloc: &Allocation, why: Leaving, client_status: Option<ClientStatus>) -> PlannedStop {
        let description = why.description(&alloc.job.kind).to_owned();
        PlannedStop {
            alloc_id: alloc.id,
            why: Some(why),
            description,
            client_status,
            ..PlannedStop::default()
        }
    }
}

/// An allocation that moves to the plan's job version without a restart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct InPlaceUpdate {
    pub alloc_id: AllocId,
    /// The deployment that the allocation now belongs to.
    pub deployment_id: DeploymentId,
}

/// An update to an allocation that the plan neither stops nor replaces.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Mark {
    pub alloc_id: AllocId,
    /// The client status set by the servers: `unknown` while the node is disconnected.
    pub client_status: Option<ClientStatus>,
    /// Empty keeps the current description.
    pub client_description: String,
    pub follow_up_eval: EvalId,
}

/// An allocation to create.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Placement {
    pub alloc_id: AllocId,
    pub node_id: NodeId,
    pub task_group: String,
    /// The index in the allocation's name.
    pub index: u64,
    /// The ports, cores and devices that the scheduler assigned.
    pub given: Assigned,
    pub deployment_id: DeploymentId,
    /// The allocation that it replaces.
    pub previous: AllocId,
    /// Set if the placement uses an older job version than the plan. While canaries await promotion, failed or lost
    /// allocations are replaced at their own version.
    pub older_version: Option<u64>,
    pub canary: bool,
    /// Set if this replaces a failed allocation.
    pub rescheduled: Option<Rescheduled>,
    /// Allocations evicted for this placement.
    pub preempted: Vec<AllocId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inheritance: Option<Box<Inheritance>>,
}

/// What the scheduler knew of a member's files when it placed the member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Inheritance {
    /// See [`crate::alloc::Files::expected`].
    pub expected: BTreeSet<Directory>,
    /// See [`crate::alloc::Files::assumed_empty`].
    pub assumed_empty: BTreeSet<Directory>,
    /// The job's own volumes that are only caches, and so follow the member to its node.
    pub own_caches: BTreeSet<String>,
}

/// The timing of a reschedule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Rescheduled {
    pub time_ns: i64,
    /// The delay that the reschedule policy imposed.
    pub delay_ns: i64,
}

/// The result of applying a plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct PlanResult {
    /// Index at which it was applied.
    pub index: u64,
    /// Nodes whose placements were dropped because they no longer fit.
    pub trimmed: Vec<NodeId>,
    /// Number of allocations created.
    pub placed: u64,
    /// The whole plan was rejected because its job changed or its evaluation ended.
    pub stale: bool,
}

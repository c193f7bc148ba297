//! Commands that change anything other than a job. Most new commands belong here, with their implementation under
//! `apply/operation/`. Changes to one job go into `job_operation.rs`; [`crate::command`] has the full rule.
//!
//! Variants and fields are frozen once released.

use std::collections::BTreeMap;

use model::alloc::AskedMove;
use model::condition::{Conditions, Subject};
use model::id::{AllocId, DeploymentId, EvalId, JobKey, LockId, NodeId};
use model::job::Excused;
use model::region::Region;
use model::sentinel::SentinelPolicy;
use model::takeover::Inventory;
use model::{
    AutopilotConfiguration, DrainStrategy, Namespace, NodePool, Quota, SchedulerConfiguration, Variable,
};
use serde::{Deserialize, Serialize};

use super::Seed;

/// If `cas` is set, the object's `modify_index` must equal it. Each `seed` provides the ids of the evaluations that the
/// operation creates.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    /// Creates or replaces a namespace.
    PutNamespace { namespace: Box<Namespace> },
    /// Deletes an empty namespace.
    DeleteNamespace { name: String },
    /// Creates or replaces a quota.
    PutQuota { quota: Box<Quota> },
    /// Deletes a quota that no namespace names.
    DeleteQuota { name: String },
    /// Creates or replaces a node pool.
    PutNodePool { pool: Box<NodePool> },
    /// Deletes an empty node pool.
    DeleteNodePool { name: String },
    /// Replaces the scheduler configuration.
    SetSchedulerConfiguration { config: Box<SchedulerConfiguration>, cas: Option<u64> },
    /// Replaces the autopilot configuration.
    SetAutopilotConfiguration { config: Box<AutopilotConfiguration>, cas: Option<u64> },
    /// Starts, changes or ends a node's drain.
    DrainNode {
        node_id: NodeId,
        /// `None` ends the drain.
        drain: Option<DrainStrategy>,
        /// Make the node eligible when ending the drain.
        mark_eligible: bool,
        meta: BTreeMap<String, String>,
        /// Accessor id of the operator's token.
        accessor_id: String,
        seed: Seed,
    },
    /// Creates an evaluation for every job on a node.
    EvaluateNode { node_id: NodeId, seed: Seed },
    /// Removes a node regardless of its status.
    PurgeNode { node_id: NodeId, seed: Seed },
    /// Lists an agent that was refused as a copy of a node.
    NoteCopy { node_id: NodeId, copy: model::node::holder::NodeAgent },
    /// Makes the copy with this run the node's holder. Without one, it empties the list of copies.
    SettleCopies { node_id: NodeId, admit: Option<uuid::Uuid> },
    /// Gives up the allocations of a machine's `former` node, passes its claims on volumes on, and removes it.
    ReclaimNode { node_id: NodeId, former: NodeId, seed: Seed },
    /// Deletes evaluations. The broker must be paused.
    DeleteEvals { ids: Vec<EvalId> },
    /// Changes an active deployment.
    ChangeDeployment {
        id: DeploymentId,
        action: DeploymentAction,
        /// Used if the action creates an evaluation.
        eval_id: EvalId,
    },
    /// Writes a variable or acquires its lock.
    PutVariable {
        /// Its data is ciphertext. With `acquire`, empty data keeps the stored items.
        variable: Box<Variable>,
        /// 0 requires that the variable does not exist yet.
        cas: Option<u64>,
        /// Acquire the lock given in `variable`.
        acquire: bool,
    },
    /// Deletes a variable.
    DeleteVariable { namespace: String, path: String, cas: Option<u64> },
    /// Releases a variable's lock.
    ReleaseLock { namespace: String, path: String, id: LockId },
    /// Expires a lock that was not renewed. Leader only.
    ExpireLock { tenure: u64, namespace: String, path: String, id: LockId },
    /// Recounts the allocations of every job.
    ReconcileSummaries,
    /// Deletes a service registration.
    DeleteService { namespace: String, service: String, id: String },
    /// Changes tokens, policies or another object of access control.
    ChangeAcl { change: super::acl::AclChange },
    /// Removes an inactive root key.
    RemoveRootKey { id: String },
    /// Migrates allocations off draining nodes, creates evaluations for their jobs and completes drains. `apply` checks
    /// each again. Leader only.
    AdvanceDrains {
        tenure: u64,
        /// Allocations to migrate now.
        allocs: Vec<AllocId>,
        /// Nodes whose drain is complete.
        nodes: Vec<NodeId>,
        seed: Seed,
        /// The index of the state from which the leader has decided.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seen_index: Option<u64>,
    },
    /// Replaces the mesh's authority if that still has the `modify_index` of this one, which is 0 for the first.
    PutAuthority { authority: Box<model::mesh::Authority> },
    /// Removes intentions by source and destination, and then writes others.
    ChangeIntentions { remove: Vec<(String, String)>, put: Vec<model::mesh::Intention> },
    /// Changes the cluster's CA, members or join tokens.
    ChangeMembership { change: Box<super::membership::MembershipChange> },
    /// Creates or replaces a Sentinel policy.
    PutSentinelPolicy { policy: Box<SentinelPolicy> },
    /// Deletes a Sentinel policy. An unknown name is no error.
    DeleteSentinelPolicy { name: String },
    /// Remembers another region.
    PutRegion { region: Box<Region> },
    /// Records that this region has given up its own shared objects for those of the cluster with this id.
    FollowCluster { cluster_id: String },
    /// Records that the nodes use the Consul beside them. It does nothing once the cluster has had a job.
    TakeConsul,
    /// Stores and clears what needs attention. Leader only.
    SetConditions { tenure: u64, changes: Vec<(Subject, Option<Conditions>)> },
    /// Moves a deployment on because of what other regions have done. Leader only.
    TakeTurn {
        tenure: u64,
        id: DeploymentId,
        step: TurnStep,
        /// Used if the step creates an evaluation.
        eval_id: EvalId,
    },
    /// Registers, marks or removes a CSI volume.
    ChangeVolume { change: super::csi::VolumeChange },
    /// Records steps of attaching and detaching CSI volumes. Leader only.
    ChangeAttachments { tenure: u64, changes: Vec<super::csi::AttachmentChange> },
    /// Records the moves of a rebalancing, in their order. `apply` fills in their index and number.
    AskMoves { moves: Vec<(AllocId, AskedMove)> },
    /// Takes moves, surges and rolling restarts a step further, and evaluates the jobs that move. Leader only.
    AdvanceMoves {
        tenure: u64,
        steps: MoveSteps,
        /// The index of the state from which the leader has decided.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seen_index: Option<u64>,
    },
    /// Takes over a part of what a node has, after the restore that began at `restored_index`.
    TakeInventory { node_id: NodeId, restored_index: u64, part: Box<Inventory> },
    /// Deletes a claim on a sticky volume of this node.
    DeleteVolumeClaim { node_id: NodeId, id: String, seed: Seed },
    /// Ends the wait for the nodes' inventories. Leader only.
    EndWaitForNodes { tenure: u64 },
    /// Records where a CSI plugin has its volumes attached after a restore. Leader only.
    CompareAttachments {
        tenure: u64,
        plugin_id: String,
        /// The provider's ids of a volume and of a node.
        attached: Vec<(String, String)>,
    },
    /// Stops an allocation of a service and keeps its place empty, or lets that place be filled again.
    HoldAlloc { id: AllocId, is_held: bool, eval_id: EvalId },
    /// Lets the paced stops of this version of a job go on without some of its members.
    ExcuseMembers { job: JobKey, job_modify_index: u64, excused: Excused },
    /// Lets members go on without the files that these allocations have written or wait for.
    GiveUpFiles { files: Vec<(AllocId, model::job::Directory)> },
    /// Lets a job get new volumes of its own after a restore. Without a job, it notes that no more nodes will report.
    EndDoubt { job: Option<JobKey> },
}

impl Operation {
    /// The tenure in which the leader has decided on it, if only a leader can.
    pub(crate) fn tenure(&self) -> Option<u64> {
        match self {
            Operation::ExpireLock { tenure, .. }
            | Operation::TakeTurn { tenure, .. }
            | Operation::SetConditions { tenure, .. }
            | Operation::ChangeAttachments { tenure, .. }
            | Operation::AdvanceMoves { tenure, .. }
            | Operation::AdvanceDrains { tenure, .. }
            | Operation::EndWaitForNodes { tenure }
            | Operation::CompareAttachments { tenure, .. } => Some(*tenure),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MoveSteps {
    /// Allocations whose asked move begins now.
    pub begin: Vec<AllocId>,
    /// Surging allocations that may stop, or that go on without the surge.
    pub finish: Vec<AllocId>,
    /// Allocations that stay after all.
    pub cancel: Vec<AllocId>,
    /// Allocations that get their turn in a rolling restart.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub restart: Vec<AllocId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeploymentAction {
    /// Fails the deployment, and reverts to the newest stable version if a group has `auto_revert`.
    Fail,
    Pause,
    Resume,
    /// Promotes the canaries of all groups or of the listed ones.
    Promote {
        all: bool,
        groups: Vec<String>,
    },
    /// Sets the health of allocations. Any unhealthy one fails the deployment.
    SetHealth {
        healthy: Vec<AllocId>,
        unhealthy: Vec<AllocId>,
    },
    /// Lets a blocked deployment succeed without the other regions.
    Unblock,
}

/// What the other regions of a multiregion job cause in this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum TurnStep {
    /// A pending deployment begins to run.
    Begin,
    /// A blocked deployment succeeds.
    Succeed,
    /// An active deployment fails.
    Fail,
}

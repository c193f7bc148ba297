//! The commands that raft replicates. A new command goes into one of three enums:
//!
//! - [`JobOperation`] if it changes one existing job, as tagging and scaling do.
//! - [`operation::Operation`] if it changes anything else. This is the usual place.
//! - [`Command`] itself only if it is a step of the scheduling loop (job and node registration, evaluations, plans,
//!   allocation status) or acts on the state as a whole (tenure, garbage collection, restore).
//!
//! Variants and fields are frozen once released (see [`model::codec`]), so existing ones cannot move, even where they
//! do not follow this rule. Ids and times are generated before a command is proposed. A command from the leader's
//! controllers carries its tenure, and `apply` refuses it in any other tenure.

pub mod acl;
pub mod csi;
pub mod job_operation;
mod level;
pub mod membership;
pub mod operation;
pub mod restore;
pub mod urgency;

use model::alloc::DesiredTransition;
use model::codec::{self, CodecError};
use model::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
use model::node::{Eligibility, NodeEvent, NodeStatus};
use model::{AllocUpdate, DeploymentStatusUpdate, Evaluation, FeatureLevel, Job, Node, Plan, RootKey};
use serde::{Deserialize, Serialize};

use model::job::{JobSubmission, Origin};

use job_operation::JobOperation;
pub use model::id::Seed;
use restore::RestoreStep;

/// A command with its metadata, as stored in the log.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Envelope {
    /// W3C traceparent of the request behind it; empty when nothing is traced.
    #[serde(default)]
    pub trace: String,
    /// Proposal time, ns since 1970. `apply` uses it for every timestamp.
    #[serde(default)]
    pub now_ns: i64,
    pub command: Command,
}

impl Envelope {
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Reads what [`Envelope::encode`] wrote, now or in an older version.
    ///
    /// # Errors
    /// The bytes are not a valid envelope.
    pub fn decode(bytes: &[u8]) -> Result<Envelope, CodecError> {
        codec::decode(bytes)
    }
}

/// A change to the state. Each `seed` provides the ids of the evaluations that the command creates.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Starts a leader's tenure. Refused unless the number is higher than the last.
    BeginTenure {
        /// At least the raft term.
        tenure: u64,
    },
    /// Registers a new job or a new version of one, with the evaluation that places it.
    RegisterJob {
        /// The job, canonical and valid.
        job: Box<Job>,
        eval: Box<Evaluation>,
        /// Check-and-set: the job's `job_modify_index`, 0 for "does not exist yet".
        enforce_index: Option<u64>,
        /// Keep the counts of groups that exist already.
        preserve_counts: bool,
        /// The job's source text.
        #[serde(default)]
        submission: Option<Box<JobSubmission>>,
    },
    /// Changes one existing job.
    OperateJob { operation: JobOperation },
    /// Stops or purges a job.
    DeregisterJob {
        job: JobKey,
        /// Remove the job and its versions.
        purge: bool,
        /// The evaluation that stops its allocations.
        eval: Box<Evaluation>,
        /// Who asks for the new version.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        origin: Option<Box<Origin>>,
    },
    /// Creates an evaluation for a job.
    EvaluateJob { eval: Box<Evaluation> },
    /// Updates evaluations and creates follow-ups. Leader only.
    UpdateEvals { tenure: u64, evals: Vec<Evaluation> },
    /// Applies the parts of a plan that still fit. Leader only.
    ApplyPlan {
        tenure: u64,
        plan: Box<Plan>,
        /// Evaluation updates to apply if the whole plan fits, which saves a second flush.
        evals: Vec<Evaluation>,
    },
    /// Registers a node or updates its registration.
    RegisterNode {
        /// The servers overwrite its status, indexes and events.
        node: Box<Node>,
        seed: Seed,
    },
    /// Records that a node missed its heartbeat or came back. Leader only.
    SetNodeStatus { tenure: u64, node_id: NodeId, status: NodeStatus, event: NodeEvent, seed: Seed },
    /// Sets whether a node accepts new allocations.
    SetNodeEligibility { node_id: NodeId, eligibility: Eligibility, seed: Seed },
    /// Applies a client agent's status reports.
    UpdateAllocs {
        /// Updates for allocations on other nodes are ignored.
        node_id: NodeId,
        updates: Vec<AllocUpdate>,
        seed: Seed,
    },
    /// Sets desired transitions, and creates the evaluations that act on them.
    TransitionAllocs {
        /// Unknown ids are ignored.
        transitions: Vec<(AllocId, DesiredTransition)>,
        evals: Vec<Evaluation>,
    },
    /// Ends a deployment. Leader only.
    UpdateDeployment {
        tenure: u64,
        update: DeploymentStatusUpdate,
        /// Mark the job version stable.
        stable: bool,
    },
    /// Garbage-collects terminal objects, each of which `apply` checks again. Leader only.
    Collect { tenure: u64, what: Collect },
    /// Publishes a root key's public part and makes it the active key.
    PutRootKey { key: RootKey },
    /// Changes something other than a job.
    Operate { operation: operation::Operation },
    /// One step of a snapshot restore.
    Restore { step: RestoreStep },
    /// Raises the feature level, once every server knows the new one. Leader only.
    RaiseFeatureLevel { tenure: u64, level: FeatureLevel },
    /// Only advances the index. Used for measurements and probes.
    Noop,
}

/// Candidates for removal.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Collect {
    /// Dead jobs.
    pub jobs: Vec<JobKey>,
    /// Terminal evaluations.
    pub evals: Vec<EvalId>,
    /// Terminal allocations.
    pub allocs: Vec<AllocId>,
    /// Finished deployments.
    pub deployments: Vec<DeploymentId>,
    /// Nodes that are down and empty.
    pub nodes: Vec<NodeId>,
}

impl Collect {
    pub fn len(&self) -> usize {
        self.jobs.len() + self.evals.len() + self.allocs.len() + self.deployments.len() + self.nodes.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

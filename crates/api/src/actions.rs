//! Requests and responses of operator actions on nodes, evaluations and deployments.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::shape::shape;
use crate::time::Ns;

shape! {
    /// Starts a drain, or ends it if `DrainSpec` is missing.
    NodeUpdateDrainRequest {
        /// How to drain the node. Null ends a drain.
        "DrainSpec" drain_spec: Option<DrainSpec>,
        /// When a drain is ended, true makes the node eligible again.
        "MarkEligible" mark_eligible: bool,
        /// Notes that are kept with the node's `LastDrain`.
        "Meta" meta: Option<BTreeMap<String, String>>,
        /// The id of the node. It overrides the path.
        "NodeID" node_id: String,
    }
    /// How a node is drained.
    DrainSpec {
        /// After this time the remaining allocations are stopped. 0 means no deadline, and a negative value stops them
        /// at once.
        "Deadline" deadline: Ns,
        /// If true, the allocations of system jobs stay.
        "IgnoreSystemJobs" ignore_system_jobs: bool,
        /// Jobs whose protected groups the drain treats like any others. Nomad does not have this.
        "Unprotect" unprotect: Option<Vec<DrainedJob>> = empty,
    }
    /// A job that a drain names.
    DrainedJob {
        /// The id of the job.
        "ID" id: String,
        /// The job's namespace. The default is that of the request.
        "Namespace" namespace: String,
    }
    /// What becomes of the clones of a node.
    NodeCopiesRequest {
        /// The id of a clone that becomes the node. Without one, the servers forget all clones.
        "Admit" admit: String,
    }
    /// The node that a machine was before it was reinstalled.
    NodeReclaimRequest {
        /// The id of that node.
        "FormerNodeID" former_node_id: String,
    }
    /// The ports that another node has opened to test its network.
    NodeCallRequest {
        /// Each is an IP address with a port.
        "Addresses" addresses: Vec<String>,
    }
    /// The result of calls to another node.
    NodeCalled {
        /// For each address, the size of the largest packet that has come back: 0 for none, and 65535 for one of full size.
        "LargestPackets" largest_packets: Vec<u16>,
    }
    /// The result of a repair of a node's files.
    NodeRepaired {
        /// The paths of the files that were damaged or lost.
        "Files" files: Vec<String>,
    }
    /// What a node is to repair.
    NodeRepairRequest {
        /// The name of a host volume. The node then takes its directory as it is, and makes an empty one if it is gone.
        /// Without a name, it repairs its own files.
        "Volume" volume: String,
    }
    /// Whether a node gets new allocations.
    NodeUpdateEligibilityRequest {
        /// `eligible` or `ineligible`.
        "Eligibility" eligibility: String,
        /// The id of the node. It overrides the path.
        "NodeID" node_id: String,
    }
    /// The response to a drain or an eligibility change.
    NodeChanged {
        "EvalCreateIndex" eval_create_index: u64,
        /// The evaluations that the change created.
        "EvalIDs" eval_ids: Option<Vec<String>>,
        "Index" index: u64,
        /// The node's `ModifyIndex` after the change.
        "NodeModifyIndex" node_modify_index: u64,
    }
    /// The response to evaluating or purging a node.
    NodeUpdated like NodeChanged {
        "EvalCreateIndex" eval_create_index: u64,
        "EvalIDs" eval_ids: Option<Vec<String>>,
        /// Always null.
        "Features" features: Option<Value> as Option<()>,
        /// Always 0.
        "HeartbeatTTL" heartbeat_ttl: i64,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// Always empty.
        "LeaderRPCAddr" leader_rpc_addr: String,
        "NextToken" next_token: String,
        "NodeModifyIndex" node_modify_index: u64,
        /// Always 0.
        "NumNodes" num_nodes: u64,
        /// Always empty.
        "SchedulingEligibility" scheduling_eligibility: String,
        /// Always null.
        "Servers" servers: Option<Vec<Value>> as Option<()>,
        /// Always null.
        "SignedIdentity" signed_identity: Option<String>,
    }
    /// The evaluations to delete, either by id or by a filter.
    EvalDeleteRequest {
        /// Their ids.
        "EvalIDs" eval_ids: Option<Vec<String>>,
        /// A filter expression. Matching evaluations that are still needed stay.
        "Filter" filter: String,
    }
    /// The result of deleting evaluations.
    EvalsDeleted {
        /// How many were deleted.
        "Count" count: u64,
        "Index" index: u64,
    }
    /// The number of evaluations that match.
    EvalCount {
        /// The number.
        "Count" count: u64,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
    }
    /// Pauses or resumes a deployment.
    DeploymentPauseRequest {
        /// The id of the deployment, as in the path. Required.
        "DeploymentID" deployment_id: String,
        /// True pauses the deployment, and false resumes it.
        "Pause" pause: bool,
    }
    /// The groups whose canaries are promoted.
    DeploymentPromoteRequest like DeploymentPauseRequest {
        /// If true, all groups.
        "All" all: bool,
        "DeploymentID" deployment_id: String,
        /// The names of the groups.
        "Groups" groups: Option<Vec<String>>,
    }
    /// Verdicts on allocations of a deployment.
    DeploymentAllocHealthRequest like DeploymentPauseRequest {
        "DeploymentID" deployment_id: String,
        /// The allocations that are healthy.
        "HealthyAllocationIDs" healthy: Option<Vec<String>>,
        /// The allocations that are unhealthy.
        "UnhealthyAllocationIDs" unhealthy: Option<Vec<String>>,
    }
    /// Unblocks a multi-region deployment that is waiting for another region.
    DeploymentUnblockRequest like DeploymentPauseRequest { "DeploymentID" deployment_id: String }
    /// The response to any deployment action.
    DeploymentUpdated {
        /// The deployment's `ModifyIndex` after the change.
        "DeploymentModifyIndex" deployment_modify_index: u64,
        "EvalCreateIndex" eval_create_index: u64,
        "EvalID" eval_id: String,
        "Index" index: u64,
        /// The version to which the job returned, if the change reverted it.
        "RevertedJobVersion" reverted_job_version: Option<u64>,
    }
}

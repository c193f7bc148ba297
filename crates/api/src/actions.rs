//! Requests and responses of operator actions on nodes, evaluations and deployments.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::shape::shape;
use crate::time::Ns;

shape! {
    /// Starts a drain, or ends it if `DrainSpec` is missing.
    NodeUpdateDrainRequest {
        "DrainSpec" drain_spec: Option<DrainSpec>,
        "MarkEligible" mark_eligible: bool,
        "Meta" meta: Option<BTreeMap<String, String>>,
        "NodeID" node_id: String,
    }
    DrainSpec { "Deadline" deadline: Ns, "IgnoreSystemJobs" ignore_system_jobs: bool }
    NodeUpdateEligibilityRequest { "Eligibility" eligibility: String, "NodeID" node_id: String }
    /// The response to a drain or an eligibility change.
    NodeChanged {
        "EvalCreateIndex" eval_create_index: u64,
        "EvalIDs" eval_ids: Option<Vec<String>>,
        "Index" index: u64,
        "NodeModifyIndex" node_modify_index: u64,
    }
    /// The response to evaluating or purging a node.
    NodeUpdated {
        "EvalCreateIndex" eval_create_index: u64,
        "EvalIDs" eval_ids: Option<Vec<String>>,
        "Features" features: Option<Value> as Option<()>,
        "HeartbeatTTL" heartbeat_ttl: i64,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "LeaderRPCAddr" leader_rpc_addr: String,
        "NextToken" next_token: String,
        "NodeModifyIndex" node_modify_index: u64,
        "NumNodes" num_nodes: u64,
        "SchedulingEligibility" scheduling_eligibility: String,
        "Servers" servers: Option<Vec<Value>> as Option<()>,
        "SignedIdentity" signed_identity: Option<String>,
    }
    EvalDeleteRequest { "EvalIDs" eval_ids: Option<Vec<String>>, "Filter" filter: String }
    EvalsDeleted { "Count" count: u64, "Index" index: u64 }
    EvalCount {
        "Count" count: u64,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
    }
    /// Pauses or resumes a deployment.
    DeploymentPauseRequest { "DeploymentID" deployment_id: String, "Pause" pause: bool }
    DeploymentPromoteRequest {
        "All" all: bool,
        "DeploymentID" deployment_id: String,
        "Groups" groups: Option<Vec<String>>,
    }
    DeploymentAllocHealthRequest {
        "DeploymentID" deployment_id: String,
        "HealthyAllocationIDs" healthy: Option<Vec<String>>,
        "UnhealthyAllocationIDs" unhealthy: Option<Vec<String>>,
    }
    /// Unblocks a multi-region deployment that is waiting for another region.
    DeploymentUnblockRequest { "DeploymentID" deployment_id: String }
    /// The response to any deployment action.
    DeploymentUpdated {
        "DeploymentModifyIndex" deployment_modify_index: u64,
        "EvalCreateIndex" eval_create_index: u64,
        "EvalID" eval_id: String,
        "Index" index: u64,
        "RevertedJobVersion" reverted_job_version: Option<u64>,
    }
}

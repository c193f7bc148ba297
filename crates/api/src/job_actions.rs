//! Requests and responses of operations on an existing job.

use std::collections::BTreeMap;

use model::job::{ScalingEvent, ScalingPolicy};
use model::wire::{Blob, Dict, Free, List};

use crate::shape::shape;
use crate::time::Flag;

shape! {
    /// The version to which a job returns.
    RevertRequest as "JobRevertRequest" {
        /// `["drops-data"]` lets the job return to a version that lacks a volume or a sticky disk. It works as in a
        /// registration. Nomad does not have this field.
        "Accept" accept: Option<Vec<String>> = empty,
        /// If set, the job is reverted only while this is its current version.
        "EnforcePriorVersion" enforce_prior_version: Option<u64>,
        /// The id of the job, as in the path. Required.
        "JobID" job_id: String,
        /// The version to return to.
        "JobVersion" job_version: u64,
        /// Return to the revision before the present one, and keep the present counts. Versions that only change counts or
        /// stop the job are no revisions. It overrides `JobVersion`. Nomad does not have this field.
        "PreviousRelease" previous_release: bool = empty,
        /// The tag of the version to return to. It overrides `JobVersion`.
        "TaggedVersion" tagged_version: String,
    }
    /// Marks a version of a job as stable or not.
    StableRequest as "JobStableRequest" {
        /// The id of the job, as in the path. Required.
        "JobID" job_id: String,
        /// The version to mark.
        "JobVersion" job_version: u64,
        /// Whether the version is stable.
        "Stable" stable: bool,
    }
    /// The result of marking a version.
    StableResponse as "JobStableResponse" { "Index" index: u64, "JobModifyIndex" job_modify_index: u64 }
    /// Asks for a new evaluation of a job.
    EvaluateRequest as "JobEvaluateRequest" {
        /// What the evaluation does beyond the usual.
        "EvalOptions" eval_options: EvalOptions,
        /// The id of the job, as in the path. Required.
        "JobID" job_id: String,
    }
    /// Options of a forced evaluation.
    EvalOptions {
        /// If true, failed allocations are replaced now, whatever their reschedule policy says.
        "ForceReschedule" force_reschedule: bool,
    }
    /// The input for one run of a parameterized job.
    DispatchRequest as "JobDispatchRequest" {
        /// A text to put into the child's id: at most 128 characters, without spaces.
        "IdPrefixTemplate" id_prefix_template: String,
        /// The id of the parameterized job, as in the path. Optional.
        "JobID" job_id: String,
        /// Metadata for the child. The job says which keys are allowed and which are required.
        "Meta" meta: Dict,
        /// The payload, of at most 16 KiB.
        "Payload" payload: Blob,
        /// The priority of the child. With 0, it is the parent's.
        "Priority" priority: i64,
    }
    /// The child that a dispatch launched.
    DispatchResponse as "JobDispatchResponse" {
        /// The id of the child.
        "DispatchedJobID" dispatched_job_id: String,
        "EvalCreateIndex" eval_create_index: u64,
        "EvalID" eval_id: String,
        "Index" index: u64,
        /// The index of the write that created the child.
        "JobCreateIndex" job_create_index: u64,
        /// What the child waits for, if it waits. Nomad does not have this field.
        "Warnings" warnings: String = empty,
    }
    /// The result of launching a periodic job.
    PeriodicForceResponse {
        "EvalCreateIndex" eval_create_index: u64,
        "EvalID" eval_id: String,
        "Index" index: u64,
        /// What the child waits for, if it waits. Nomad does not have this field.
        "Warnings" warnings: String = empty,
    }
    /// The version to tag.
    TagRequest as "JobTagRequest" {
        "Description" description: String,
        /// If true, the latest version is tagged. It is refused together with a `Version` above 0.
        "Latest" latest: bool,
        /// The version to tag. Without one, it is the latest.
        "Version" version: Option<u64>,
    }
    /// The response to tagging or untagging a version.
    TagResponse as "JobTagResponse" {
        "Description" description: String,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// The name of the tag. Empty after a removal.
        "Name" name: String,
        "NextToken" next_token: String,
        /// When the version was tagged, in nanoseconds since 1970.
        "TaggedTime" tagged_time: i64,
    }
    /// A new count for a group, or only an event for its history.
    ScaleRequest as "JobScaleRequest" {
        /// The new count. Without one, only the event is recorded.
        "Count" count: Option<i64>,
        /// If true, the group is scaled only if `JobModifyIndex` is still that of the job.
        "EnforceIndex" enforce_index: Flag,
        /// True if the event reports a failure. It cannot be combined with `Count`.
        "Error" error: Failed,
        /// The index that the job must have. Any value but 0 is enforced.
        "JobModifyIndex" job_modify_index: u64,
        /// The reason, for the event.
        "Message" message: String,
        /// Further data for the event.
        "Meta" meta: Free,
        /// If true, failed `soft-mandatory` policies only warn. Needs the capability `sentinel-override`.
        "PolicyOverride" policy_override: bool,
        /// The name of the group, under the key `Group`. Required.
        "Target" target: Dict,
    }
    /// The counts and scaling events of a job's groups.
    ScaleStatus as "JobScaleStatus" {
        "JobCreateIndex" job_create_index: u64,
        "JobID" job_id: String,
        /// The `ModifyIndex` of the job.
        "JobModifyIndex" job_modify_index: u64,
        /// True if the job is stopped.
        "JobStopped" job_stopped: bool,
        "Namespace" namespace: String,
        /// The status by the name of the group.
        "TaskGroups" task_groups: BTreeMap<String, GroupScale>,
    }
    /// The count of a group, and how many of its allocations that have not ended are in each state.
    GroupScale {
        /// The count in the job.
        "Desired" desired: i64,
        /// The latest scaling events, newest first.
        "Events" events: List<ScalingEvent>,
        /// Allocations that were judged healthy.
        "Healthy" healthy: i64,
        /// Allocations that have a node.
        "Placed" placed: i64,
        /// Allocations that run.
        "Running" running: i64,
        /// Allocations that were judged unhealthy.
        "Unhealthy" unhealthy: i64,
    }
    /// An action, with the task that defines it.
    JobAction like model::job::Action {
        "Args" args: List<String>,
        "Command" command: String,
        "Name" name: String,
        /// The name of the task's group.
        "TaskGroupName" task_group_name: String,
        /// The name of the task.
        "TaskName" task_name: String,
    }
    /// A scaling policy in a list.
    ScalingPolicyStub like model::job::ScalingPolicy {
        "CreateIndex" create_index: u64,
        "Enabled" enabled: bool,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "Target" target: Dict,
        "Type" kind: String,
    }
    /// A scaling policy as the servers store it.
    ScalingPolicyAnswer as "ScalingPolicyResponse" like model::job::ScalingPolicy {
        "CreateIndex" create_index: u64,
        "Enabled" enabled: bool,
        "ID" id: String,
        "Max" max: i64,
        "Min" min: i64,
        "ModifyIndex" modify_index: u64,
        "Policy" policy: Free,
        "Target" target: Dict,
        "Type" kind: String,
    }
}

/// The `Error` field of a scaling request. It is documented as a string but sent as a boolean, so both are accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize)]
#[serde(transparent)]
pub struct Failed(pub bool);

impl<'de> serde::Deserialize<'de> for Failed {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Visitor;
        impl serde::de::Visitor<'_> for Visitor {
            type Value = Failed;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("bool")
            }
            fn visit_bool<E>(self, failed: bool) -> Result<Failed, E> {
                Ok(Failed(failed))
            }
            fn visit_str<E>(self, text: &str) -> Result<Failed, E> {
                Ok(Failed(!["", "false", "0"].contains(&text)))
            }
        }
        deserializer.deserialize_any(Visitor)
    }
}

/// The policies of a stopped job are disabled.
fn enabled(job: &model::Job, policy: &ScalingPolicy) -> bool {
    policy.enabled.unwrap_or(true) && !job.stop
}

fn changed(job: &model::Job, policy: &ScalingPolicy) -> u64 {
    if job.stop { policy.modify_index.max(job.job_modify_index) } else { policy.modify_index }
}

impl ScalingPolicyStub {
    pub fn new(job: &model::Job, policy: &ScalingPolicy) -> Self {
        ScalingPolicyStub {
            id: policy.id.clone(),
            enabled: enabled(job, policy),
            target: policy.target.clone(),
            kind: policy.kind.clone(),
            create_index: policy.create_index,
            modify_index: changed(job, policy),
        }
    }
}

impl ScalingPolicyAnswer {
    pub fn new(job: &model::Job, policy: &ScalingPolicy) -> Self {
        ScalingPolicyAnswer {
            id: policy.id.clone(),
            enabled: enabled(job, policy),
            min: policy.min.unwrap_or(0),
            max: policy.max.unwrap_or(0),
            policy: policy.policy.clone(),
            target: policy.target.clone(),
            kind: policy.kind.clone(),
            create_index: policy.create_index,
            modify_index: changed(job, policy),
        }
    }
}

impl model::openapi_schema::Described for Failed {
    fn schema(_: &mut model::openapi_schema::SchemaRegistry) -> serde_json::Value {
        serde_json::json!({ "type": ["boolean", "string"] })
    }
}

//! Types of the deployments API.

use std::collections::BTreeMap;

use model::{DeploymentStatus, Reported};
use sorting::Inserted;

use crate::shape::shape;
use crate::time::rfc3339_or_null;

shape! {
    /// The rollout of one version of a job.
    Deployment {
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: i64,
        /// The priority of the evaluations that the deployment creates.
        "EvalPriority" eval_priority: i64,
        /// The id of the deployment.
        "ID" id: String,
        /// True if the deployment takes turns with those of the same version in other regions.
        "IsMultiregion" is_multiregion: bool,
        "JobCreateIndex" job_create_index: u64,
        "JobID" job_id: String,
        /// The `ModifyIndex` of the job when the deployment began.
        "JobModifyIndex" job_modify_index: u64,
        /// The `JobModifyIndex` of the job when the deployment began.
        "JobSpecModifyIndex" job_spec_modify_index: u64,
        /// The version that is rolled out.
        "JobVersion" job_version: u64,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time: i64,
        "Namespace" namespace: String,
        /// `running`, `paused`, `successful`, `failed` or `cancelled`. That of a multiregion job is `pending` before
        /// its turn, and `blocked` while it is complete and other regions are not.
        "Status" status: Reported<DeploymentStatus>,
        "StatusDescription" status_description: String,
        /// The progress by the name of the group.
        "TaskGroups" task_groups: BTreeMap<String, GroupDeployment>,
    }
    /// The progress of one group in a deployment.
    GroupDeployment {
        /// True if healthy canaries are promoted without an operator.
        "AutoPromote" auto_promote: bool,
        /// True if a failure returns the job to its last stable version.
        "AutoRevert" auto_revert: bool,
        /// How many canaries the group should have.
        "DesiredCanaries" desired_canaries: i64,
        /// How many allocations the group should have.
        "DesiredTotal" desired_total: i64,
        /// How many allocations of the deployment are healthy.
        "HealthyAllocs" healthy_allocs: i64,
        /// How many allocations the deployment has placed.
        "PlacedAllocs" placed_allocs: i64,
        /// The ids of the canaries.
        "PlacedCanaries" placed_canaries: Option<Vec<String>>,
        /// How long the group may go without progress, in nanoseconds.
        "ProgressDeadline" progress_deadline: i64,
        /// True if the canaries have been promoted.
        "Promoted" promoted: bool,
        /// When the deployment fails unless another allocation becomes healthy, in RFC 3339.
        "RequireProgressBy" require_progress_by: Option<String>,
        /// How many allocations of the deployment are unhealthy.
        "UnhealthyAllocs" unhealthy_allocs: i64,
    }
}

impl From<&model::Deployment> for Deployment {
    fn from(deployment: &model::Deployment) -> Self {
        let groups = deployment.task_groups.iter().map(|(name, group)| (name.clone(), group.into()));
        Deployment {
            id: deployment.id.text(),
            namespace: deployment.namespace.clone(),
            job_id: deployment.job_id.clone(),
            job_version: deployment.job_version,
            job_modify_index: deployment.job_modify_index,
            job_spec_modify_index: deployment.job_spec_modify_index,
            job_create_index: deployment.job_create_index,
            is_multiregion: !deployment.rollout_id.is_nil(),
            task_groups: groups.inserted(),
            status: deployment.status.into(),
            status_description: deployment.status_description.clone(),
            eval_priority: deployment.eval_priority,
            create_index: deployment.create_index,
            modify_index: deployment.modify_index,
            create_time: deployment.create_time_ns,
            modify_time: deployment.modify_time_ns,
        }
    }
}

impl From<&model::GroupDeployment> for GroupDeployment {
    fn from(group: &model::GroupDeployment) -> Self {
        GroupDeployment {
            auto_revert: group.auto_revert,
            auto_promote: group.auto_promote,
            progress_deadline: group.progress_deadline_ns,
            require_progress_by: rfc3339_or_null(group.require_progress_by_ns),
            promoted: group.promoted,
            placed_canaries: (!group.placed_canaries.is_empty())
                .then(|| group.placed_canaries.iter().map(|id| id.text()).collect()),
            desired_canaries: group.desired_canaries,
            desired_total: group.desired_total,
            placed_allocs: group.placed_allocs,
            healthy_allocs: group.healthy_allocs,
            unhealthy_allocs: group.unhealthy_allocs,
        }
    }
}

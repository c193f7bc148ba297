//! Types of `/v1/jobs/statuses`, which serves the job list of Nomad's web UI.

use crate::shape::shape;

shape! {
    /// The jobs whose status is wanted.
    JobStatusesRequest {
        /// Has no effect: the response has the jobs that are named.
        "IncludeChildren" include_children: bool,
        /// The jobs. At least one is required.
        "Jobs" jobs: Option<Vec<JobName>>,
    }
    /// Names a job.
    JobName {
        /// The id of the job.
        "ID" id: String,
        /// The namespace of the job. Without one, it is the request's.
        "Namespace" namespace: String,
    }
    /// A job with its allocations and latest deployment.
    JobStatus like crate::job::Job {
        /// The job's allocations.
        "Allocs" allocs: Option<Vec<AllocStatus>>,
        /// The status of each child of a periodic or parameterized job.
        "ChildStatuses" child_statuses: Option<Vec<String>>,
        "Datacenters" datacenters: Vec<String>,
        /// The counts of all groups together.
        "GroupCountSum" group_count_sum: i64,
        "ID" id: String,
        /// True if the job's metadata has the key `pack.name`.
        "IsPack" is_pack: bool,
        /// The job's newest deployment, if any.
        "LatestDeployment" latest_deployment: Option<LatestDeployment>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Namespace" namespace: String,
        "NodePool" node_pool: String,
        "ParentID" parent_id: String,
        /// The priority of the job.
        "Priority" priority: i64,
        "Status" status: String,
        "Stop" stop: bool,
        "SubmitTime" submit_time: i64,
        "Type" kind: String,
        "Version" version: u64,
    }
    /// An allocation in the status of a job.
    AllocStatus as "JobAllocStatus" like crate::allocations::Allocation {
        "ClientStatus" client_status: String,
        "DeploymentStatus" deployment_status: HealthStatus,
        "FollowupEvalID" followup_eval_id: String,
        /// The name of the task group.
        "Group" group: String,
        /// Always false.
        "HasPausedTask" has_paused_task: bool,
        "ID" id: String,
        "JobVersion" job_version: u64,
        "NodeID" node_id: String,
    }
    /// The health of an allocation in the status of a job.
    HealthStatus as "JobAllocHealth" like crate::allocations::Health {
        "Canary" canary: bool,
        "Healthy" healthy: Option<bool>,
    }
    /// A deployment in the status of a job.
    LatestDeployment like crate::deployments::Deployment {
        /// True if the deployment runs and every group with canaries promotes them by itself.
        "AllAutoPromote" all_auto_promote: bool,
        "ID" id: String,
        /// True if the deployment has not ended.
        "IsActive" is_active: bool,
        "JobVersion" job_version: u64,
        /// True if the deployment runs and has canaries that are not promoted.
        "RequiresPromotion" requires_promotion: bool,
        "Status" status: String,
        "StatusDescription" status_description: String,
    }
}

impl From<&model::Allocation> for AllocStatus {
    fn from(alloc: &model::Allocation) -> Self {
        let health = alloc.deployment_status.unwrap_or_default();
        AllocStatus {
            client_status: alloc.client_status.as_str().to_owned(),
            deployment_status: HealthStatus { canary: health.canary, healthy: health.healthy },
            followup_eval_id: alloc.follow_up_eval.text(),
            group: alloc.task_group.clone(),
            has_paused_task: false,
            id: alloc.id.text(),
            job_version: alloc.job_version,
            node_id: alloc.node_id.text(),
        }
    }
}

impl From<&model::Deployment> for LatestDeployment {
    fn from(deployment: &model::Deployment) -> Self {
        let running = deployment.status == model::DeploymentStatus::Running;
        let groups = || deployment.task_groups.values();
        let unpromoted = |group: &model::GroupDeployment| group.desired_canaries > 0 && !group.promoted;
        LatestDeployment {
            all_auto_promote: running
                && !deployment.task_groups.is_empty()
                && groups().all(|group| group.desired_canaries == 0 || group.auto_promote),
            id: deployment.id.text(),
            is_active: deployment.status.active(),
            job_version: deployment.job_version,
            requires_promotion: running && groups().any(unpromoted),
            status: deployment.status.as_str().to_owned(),
            status_description: deployment.status_description.clone(),
        }
    }
}

impl From<&model::Job> for JobStatus {
    fn from(job: &model::Job) -> Self {
        JobStatus {
            datacenters: job.datacenters.clone(),
            group_count_sum: job.task_groups.iter().map(|group| group.count).sum(),
            id: job.id.clone(),
            is_pack: job.meta.contains_key("pack.name"),
            modify_index: job.modify_index,
            name: job.name.clone(),
            namespace: job.namespace.clone(),
            node_pool: job.node_pool.clone(),
            priority: job.priority,
            status: job.reported_status().as_str().to_owned(),
            stop: job.stop,
            submit_time: job.submit_time_ns,
            kind: job.kind.to_string(),
            version: job.version,
            ..JobStatus::default()
        }
    }
}

//! Types of the jobs API: registration, lists, summaries and versions.

use std::collections::BTreeMap;

use model::job::{JobSubmission, Multiregion};
use model::{JobStatus, Reported};

use crate::diff::JobDiff;
use crate::job::Job;
use crate::shape::shape;
use crate::time::Flag;

shape! {
    /// A job to register, and how.
    RegisterRequest as "JobRegisterRequest" {
        /// The names of the warnings about lost data that are meant: `drops-data` and `volume-not-kept`. With this list,
        /// even an empty one, a version with another such warning is refused. Without it, only one that drops a job's own
        /// volume is. Nomad does not have this.
        "Accept" accept: Option<Vec<String>> = empty,
        /// If true, the job is registered only if `JobModifyIndex` is still that of the stored job.
        "EnforceIndex" enforce_index: Flag,
        /// The priority of the evaluation, from 1 to 100. With 0, it is the job's.
        "EvalPriority" eval_priority: i64,
        /// If true, even an unchanged job gets a new version that replaces all allocations, and batch work runs
        /// again. Nomad does not have this.
        "Force" force: bool = empty,
        /// The job. Required.
        "Job" job: Option<Job>,
        /// The index that `EnforceIndex` expects. 0 means that the job must not exist.
        "JobModifyIndex" job_modify_index: u64,
        /// Overrides the job's namespace. The query parameter overrides both.
        "Namespace" namespace: String,
        /// If true, failed `soft-mandatory` policies only warn. Needs the capability `sentinel-override`.
        "PolicyOverride" policy_override: bool,
        /// If true, groups that exist keep their counts.
        "PreserveCounts" preserve_counts: bool,
        /// If true, tasks that exist keep their resources.
        "PreserveResources" preserve_resources: bool,
        /// The region to register the job in. It overrides the query parameter and the job's own.
        "Region" region: String,
        /// The source of the job, to be stored with this version.
        "Submission" submission: Option<JobSubmission>,
    }
    /// The result of a write to a job. The write is durable, but the scheduler may not have acted yet: the evaluation
    /// says when it has.
    RegisterResponse as "JobRegisterResponse" {
        "EvalCreateIndex" eval_create_index: u64,
        /// The evaluation that schedules the change. Empty if there is none, as for a periodic or parameterized job.
        "EvalID" eval_id: String,
        "Index" index: u64,
        "JobModifyIndex" job_modify_index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        /// The warnings that are about one place of the job. Only Drover has this.
        "Mistakes" mistakes: Vec<model::job::mistake::Mistake> = empty,
        "NextToken" next_token: String,
        "Warnings" warnings: String,
    }
    /// The result of stopping a job.
    DeregisterResponse as "JobDeregisterResponse" {
        "EvalCreateIndex" eval_create_index: u64,
        "EvalID" eval_id: String,
        "Index" index: u64,
        "JobModifyIndex" job_modify_index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
        /// Always empty.
        "VolumeEvalID" volume_eval_id: String,
        /// Always 0.
        "VolumeEvalIndex" volume_eval_index: u64,
    }
    /// A job in a list.
    JobStub like Job {
        "CreateIndex" create_index: u64,
        "Datacenters" datacenters: Vec<String>,
        "ID" id: String,
        "JobModifyIndex" job_modify_index: u64,
        /// The job's allocations by group and status.
        "JobSummary" job_summary: JobSummary,
        /// The job's metadata, if the request has `meta=true`.
        "Meta" meta: Option<BTreeMap<String, String>> = empty,
        "ModifyIndex" modify_index: u64,
        "Multiregion" multiregion: Option<Multiregion>,
        "Name" name: String,
        "Namespace" namespace: String,
        "NodePool" node_pool: String,
        /// True if the job is parameterized.
        "ParameterizedJob" parameterized_job: bool,
        "ParentID" parent_id: String,
        /// True if the job is periodic.
        "Periodic" periodic: bool,
        /// The priority of the job.
        "Priority" priority: i64,
        "QueuePosition" queue_position: Option<u64> = empty,
        "Status" status: Reported<JobStatus>,
        "StatusDescription" status_description: String,
        "Stop" stop: bool,
        "SubmitTime" submit_time: i64,
        "Type" kind: String,
    }
    /// Allocations of a job by group and status.
    JobSummary {
        /// The jobs that a periodic or parameterized job has launched.
        "Children" children: Option<Children>,
        "CreateIndex" create_index: u64,
        "JobID" job_id: String,
        "ModifyIndex" modify_index: u64,
        "Namespace" namespace: String,
        /// The counts by the name of the group.
        "Summary" summary: BTreeMap<String, GroupSummary>,
    }
    /// Allocations of a group by status.
    GroupSummary {
        /// Allocations that have ended without a failure.
        "Complete" complete: i64,
        /// Allocations that have failed.
        "Failed" failed: i64,
        /// Allocations that were lost with their node.
        "Lost" lost: i64,
        /// Allocations that wait for a node.
        "Queued" queued: i64,
        /// Allocations that run.
        "Running" running: i64,
        /// Allocations that have a node and do not run yet.
        "Starting" starting: i64,
        /// Allocations on a disconnected node.
        "Unknown" unknown: i64,
    }
    /// Jobs that a periodic or parameterized job started.
    Children as "JobChildren" {
        /// Children that have ended.
        "Dead" dead: i64,
        /// Children that wait.
        "Pending" pending: i64,
        /// Children that run.
        "Running" running: i64,
    }
    /// The versions of a job that the servers keep.
    JobVersions {
        /// With `diffs=true`, how each version differs from the one before it, or from the one that the request names.
        "Diffs" diffs: Option<Vec<JobDiff>>,
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
        /// With `origins=true`, who made the versions, where the servers know. Nomad does not have this field.
        "Origins" origins: Option<Vec<VersionOrigin>> = empty,
        /// The versions, newest first.
        "Versions" versions: Vec<Job>,
    }
    /// How a version of a job came about.
    VersionOrigin {
        /// The accessor id of the token that asked for it. Empty without ACLs, for a task and for the servers.
        "AccessorID" accessor_id: String,
        /// `run`, `revert`, `auto-revert`, `scale`, `autoscale`, `stop`, `dispatch` or `restore`.
        "Cause" cause: String,
        /// The name that the token had then, or that of the task.
        "Name" name: String,
        /// The version of the job.
        "Version" version: u64,
    }
}

impl VersionOrigin {
    pub fn of(job: &model::Job) -> Option<Self> {
        let model::job::Origin { cause, accessor_id, name } = job.origin.as_deref()?.clone();
        Some(VersionOrigin { accessor_id, cause: cause.as_str().to_owned(), name, version: job.version })
    }
}

impl JobStub {
    /// `meta` includes the job's metadata.
    pub fn new(job: &model::Job, job_summary: JobSummary, meta: bool) -> Self {
        JobStub {
            id: job.id.clone(),
            name: job.name.clone(),
            namespace: job.namespace.clone(),
            datacenters: job.datacenters.clone(),
            node_pool: job.node_pool.clone(),
            multiregion: job.multiregion.as_deref().cloned(),
            kind: job.kind.to_string(),
            priority: job.priority,
            queue_position: None,
            stop: job.stop,
            status: job.reported_status().into(),
            status_description: job.status_description.clone(),
            parent_id: job.parent_id.clone(),
            periodic: job.periodic.is_some(),
            parameterized_job: job.parameterized_job.is_some() && !job.dispatched,
            job_summary,
            meta: meta.then(|| job.meta.clone()),
            create_index: job.create_index,
            modify_index: job.modify_index,
            job_modify_index: job.job_modify_index,
            submit_time: job.submit_time_ns,
        }
    }
}

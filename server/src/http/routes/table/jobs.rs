//! Routes for jobs, their validation and their scaling policies.

use api::allocations::AllocStub;
use api::deployments::Deployment;
use api::evaluations::Evaluation;
use api::explain::JobExplanation;
use api::job::Job;
use api::job_actions::{
    DispatchRequest, DispatchResponse, EvaluateRequest, JobAction, PeriodicForceResponse, RevertRequest,
    ScaleRequest, ScaleStatus, ScalingPolicyAnswer, ScalingPolicyStub, StableRequest, StableResponse,
    TagRequest, TagResponse,
};
use api::jobs::{DeregisterResponse, JobStub, JobSummary, JobVersions, RegisterRequest, RegisterResponse};
use api::openapi::Content::Json;
use api::openapi::query;
use api::parse::{ParseRequest, ParsedJob};
use api::plan::{PlanRequest, PlanResponse};
use api::services::ServiceRegistration;
use api::statuses::{JobStatus, JobStatusesRequest};
use api::validate::{JobValidateRequest, JobValidateResponse};
use model::job::JobSubmission;
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{
    allocations, client, deployments, evaluations, explain, job_actions, jobs, parse, scaling, services,
    statuses, validate,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List jobs
    ///
    /// The list is sorted by namespace and id. A filter sees the whole job, also the fields that the list leaves out.
    Get "/v1/jobs" Read [Namespace(&[ListJobs])] => jobs::list(),
        query("@read @page meta").answers(&[Json(Vec::<JobStub>::schema)]);
    /// Register a job
    ///
    /// Creates the job, or updates the one with its id. A job that differs from the stored one becomes a new version.
    /// The response comes when a majority of the servers has stored the job; the scheduler acts afterwards.
    ///
    /// Rights: Needs `submit-job` or `register-job` in the job's namespace. A job with volumes also needs the
    /// permission to mount them.
    ///
    /// - 400: The body is not JSON, it has no job or the job has no id, or `EvalPriority` is out of range.
    /// - 403: The token lacks a permission, or the scheduler's configuration rejects registrations.
    /// - 500: The job is invalid, a policy refuses it, or `EnforceIndex` is set and the index differs. If the text
    ///   begins with `outcome unknown`, the job may have been stored: read it to find out.
    Put "/v1/jobs" Write [InHandler] => jobs::register(),
        query("namespace attach").takes(RegisterRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    /// List jobs with their allocations
    ///
    /// The job that was changed last comes first. Children of periodic and parameterized jobs are left out unless
    /// `include_children` is set.
    Get "/v1/jobs/statuses" Read [READ_JOB] => statuses::list(),
        query("@read @page include_children").answers(&[Json(Vec::<JobStatus>::schema)]);
    /// Read the status of several jobs
    ///
    /// Changes nothing. Unknown jobs are left out of the response. With access control on, send it as POST: PUT then
    /// gets 405.
    ///
    /// - 400: The body names no job.
    Put "/v1/jobs/statuses" Read [READ_JOB] => statuses::some(),
        query("@read @page").takes(JobStatusesRequest::schema).answers(&[Json(Vec::<JobStatus>::schema)]);
    /// Turn a job file into JSON
    ///
    /// Registers nothing. The response can be sent as the `Job` of a registration. Functions that read files are not
    /// available.
    ///
    /// - 400: The text is empty or has an error. The response gives its line and column.
    Put "/v1/jobs/parse" Any [Namespace(&[ParseJob, SubmitJob])] => parse::job_file(),
        query("namespace").takes(ParseRequest::schema).answers(&[Json(ParsedJob::schema)]);
    /// Count a job's allocations by status
    ///
    /// - 404: The job is unknown.
    Get "/v1/job/*job/summary" Read [READ_JOB] => jobs::summary(job),
        query("@read").answers(&[Json(JobSummary::schema)]);
    /// List a job's versions
    ///
    /// The servers keep the last `server.job_tracked_versions` versions, as many that changed more than counts, the newest
    /// stable one and every tagged one.
    ///
    /// - 404: The job is unknown.
    /// - 500: `diff_version` or `diff_tag` names no version that is kept.
    Get "/v1/job/*job/versions" Read [READ_JOB] => jobs::versions(job),
        query("@read diffs diff_version diff_tag origins").answers(&[Json(JobVersions::schema)]);
    /// Run an action of a job
    ///
    /// Opens a WebSocket and runs the action in one allocation. `action`, `alloc_id` and `task` are required. The
    /// messages are those of `/v1/client/allocation/{alloc}/exec`.
    ///
    /// Rights: Needs `alloc-exec` in the allocation's namespace. A task that is not isolated, as with `raw_exec`, also
    /// needs `alloc-node-exec`.
    ///
    /// - 400: A required parameter is missing, or the request asks for no WebSocket. With access control on, the latter
    ///   gets 500.
    Get "/v1/job/*job/action" Session [Public] => client::without_socket(),
        query("namespace action alloc_id task tty ws_handshake").with_status(101);
    /// Explain a job's state
    ///
    /// Says why each allocation is on its node, which rules exclude how many nodes, and what the job waits for. Nomad
    /// does not have this endpoint.
    ///
    /// - 404: The job is unknown.
    Get "/v1/job/*job/explain" Read [READ_JOB] => explain::job(job),
        query("@read").answers(&[Json(JobExplanation::schema)]);
    /// List a job's service registrations
    ///
    /// - 404: The job is unknown.
    Get "/v1/job/*job/services" Read [READ_JOB] => services::of_job(job),
        query("@read").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    /// List a job's allocations
    ///
    /// The list includes allocations that have ended, until they are collected. An unknown job has an empty list.
    Get "/v1/job/*job/allocations" Read [READ_JOB] => allocations::of_job(job),
        query("@read all").answers(&[Json(Vec::<AllocStub>::schema)]);
    /// List a job's evaluations
    ///
    /// An unknown job has an empty list.
    Get "/v1/job/*job/evaluations" Read [READ_JOB] => evaluations::of_job(job),
        query("@read").answers(&[Json(Vec::<Evaluation>::schema)]);
    /// List a job's deployments
    ///
    /// An unknown job has an empty list.
    Get "/v1/job/*job/deployments" Read [READ_JOB] => deployments::of_job(job),
        query("@read all").answers(&[Json(Vec::<Deployment>::schema)]);
    /// Read a job's latest deployment
    ///
    /// The response is `null` if the job has none or is unknown.
    Get "/v1/job/*job/deployment" Read [READ_JOB] => deployments::latest_of_job(job),
        query("@read").answers(&[Json(Option::<Deployment>::schema)]);
    /// Read the source of a job's version
    ///
    /// The source exists only if the registration had a `Submission`, as those of `drover job run` do.
    ///
    /// - 400: `version` is missing or is not a number.
    /// - 404: No source is stored for this version.
    Get "/v1/job/*job/submission" Read [READ_JOB] => job_actions::submission(job),
        query("@read version").answers(&[Json(JobSubmission::schema)]);
    /// Dispatch a job with a raw payload
    ///
    /// Works like `/v1/job/{job}/dispatch`, but the body is the payload itself, and there is no metadata.
    ///
    /// - 500: The job is unknown, stopped or not parameterized, it requires metadata, or it does not allow this
    ///   payload.
    Put "/v1/job/*job/dispatch/payload" Write [Namespace(&[DispatchJob])] => job_actions::dispatch_payload(job),
        query("namespace idempotency_token").takes_bytes().answers(&[Json(DispatchResponse::schema)]);
    /// Dispatch a parameterized job
    ///
    /// Launches a child job with the given payload and metadata. Send an `idempotency_token` if you may have to repeat
    /// the request.
    ///
    /// - 400: `JobID` differs from the path.
    /// - 500: The job is unknown, stopped or not parameterized, or it does not allow this payload or metadata.
    Put "/v1/job/*job/dispatch" Write [Namespace(&[DispatchJob])] => job_actions::dispatch(job),
        query("namespace idempotency_token attach").takes(DispatchRequest::schema)
            .answers(&[Json(DispatchResponse::schema)]);
    /// Revert a job to an earlier version
    ///
    /// Registers the earlier definition again, as a new version.
    ///
    /// Rights: A job with volumes also needs the permission to mount them.
    ///
    /// - 400: `JobID` is missing or differs from the path.
    /// - 500: The job, the version or the tag is unknown, the version is the current one, `EnforcePriorVersion`
    ///   differs, or a policy refuses the version.
    Put "/v1/job/*job/revert" Write [Namespace(&[SubmitJob, RevertJob])] => job_actions::revert(job),
        query("namespace").takes(RevertRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    /// Mark a job's version as stable
    ///
    /// A failed deployment with `AutoRevert` returns to the last stable version.
    ///
    /// - 400: `JobID` is missing or differs from the path.
    /// - 500: The job or the version is unknown.
    Put "/v1/job/*job/stable" Write [Namespace(&[SubmitJob, StableJob])] => job_actions::stable(job),
        query("namespace").takes(StableRequest::schema).answers(&[Json(StableResponse::schema)]);
    /// Plan a registration
    ///
    /// Runs the scheduler on a copy of the state, and stores nothing. The job need not exist yet.
    ///
    /// Rights: Needs `submit-job` or `plan-job` in the job's namespace.
    ///
    /// - 400: The body has no job, or the job's id differs from the path.
    /// - 500: The job is invalid, or a policy refuses it.
    Put "/v1/job/*job/plan" Write [InHandler] => job_actions::plan(job),
        query("namespace").takes(PlanRequest::schema).answers(&[Json(PlanResponse::schema)]);
    /// Evaluate a job again
    ///
    /// Creates an evaluation without changing the job.
    ///
    /// - 400: There is a body, and its `JobID` is missing or differs from the path.
    /// - 500: The job is unknown, periodic or parameterized.
    Put "/v1/job/*job/evaluate" Write [Namespace(&[SubmitJob, EvaluateJob])] => job_actions::evaluate(job),
        query("namespace").may_take(EvaluateRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    /// Launch a periodic job now
    ///
    /// Launches a child without waiting for the schedule.
    ///
    /// - 500: The job is unknown, stopped or not periodic, or its schedule is disabled.
    Put "/v1/job/*job/periodic/force" Write [Namespace(&[SubmitJob, DispatchJob, ForcePeriodicJob])]
        => job_actions::force_periodic(job),
        query("namespace").answers(&[Json(PeriodicForceResponse::schema)]);
    /// Read a job's counts and scaling events
    ///
    /// - 404: The job is unknown.
    Get "/v1/job/*job/scale" Read [Namespace(&[ReadJob, ReadJobScaling])] => scaling::status(job),
        query("@read").answers(&[Json(ScaleStatus::schema)]);
    /// Scale a group
    ///
    /// Changes the count of one group, which makes a new version of the job. Without `Count`, it only records an event.
    ///
    /// - 400: The group is unknown, the count is negative or outside the group's scaling policy, or a deployment of the
    ///   job is active.
    /// - 404: The job is unknown.
    /// - 500: The enforced index differs, a policy refuses the count, or the job would have more allocations than
    ///   `server.job_max_count`.
    Put "/v1/job/*job/scale" Write [Namespace(&[SubmitJob, ScaleJob])] => job_actions::scale(job),
        query("namespace").takes(ScaleRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    /// List a job's actions
    ///
    /// - 500: The job is unknown.
    Get "/v1/job/*job/actions" Read [READ_JOB] => job_actions::actions(job),
        query("@read").answers(&[Json(Vec::<JobAction>::schema)]);
    /// Tag a job's version
    ///
    /// The servers keep a tagged version, and a revert or a comparison can name it by its tag. A job that has one is
    /// not collected.
    ///
    /// - 500: The job or the version is unknown, or another version has this tag.
    Put "/v1/job/*job/versions/:tag/tag" Write [Namespace(&[SubmitJob, TagJobVersion])] => job_actions::tag(job, tag),
        query("namespace").may_take(TagRequest::schema).answers(&[Json(TagResponse::schema)]);
    /// Remove a tag from a job's version
    ///
    /// - 500: The job or the tag is unknown.
    Delete "/v1/job/*job/versions/:tag/tag" Write [Namespace(&[SubmitJob, TagJobVersion])]
        => job_actions::untag(job, tag),
        query("namespace").answers(&[Json(TagResponse::schema)]);
    /// Read a job
    ///
    /// The response is the current version, with its defaults filled in.
    ///
    /// - 404: The job is unknown.
    Get "/v1/job/*job" Read [READ_JOB] => jobs::read(job),
        query("@read").answers(&[Json(Job::schema)]);
    /// Update a job
    ///
    /// Works like `PUT /v1/jobs`, and also creates a job that does not exist.
    ///
    /// Rights: Needs `submit-job` or `register-job` in the job's namespace. A job with volumes also needs the
    /// permission to mount them.
    ///
    /// - 400: The body has no job, or the job's id differs from the path.
    /// - 500: The job is invalid, or `EnforceIndex` is set and the index differs. If the text begins with
    ///   `outcome unknown`, the job may have been stored: read it to find out.
    Put "/v1/job/*job" Write [InHandler] => jobs::update(job),
        query("namespace attach").takes(RegisterRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    /// Stop a job
    ///
    /// Stops the job's allocations. Without `purge`, the job can still be read and started again until it is collected.
    /// An unknown job is no error: the response then has no `EvalID`. With `global`, a multiregion job is stopped in
    /// all its regions.
    ///
    /// Rights: With `purge`, `deregister-job` is not enough.
    ///
    /// - 400: `eval_priority` is out of range.
    Delete "/v1/job/*job" Write [Namespace(&[SubmitJob, PurgeJob, DeregisterJob])] => jobs::deregister(job),
        query("namespace purge global no_shutdown_delay eval_priority").answers(&[Json(DeregisterResponse::schema)]);
    /// Validate a job
    ///
    /// Checks the job as a registration does, and stores nothing. An invalid job gets the status 200, with its errors
    /// in the response.
    ///
    /// Rights: Needs `read-job` in the job's namespace.
    ///
    /// - 400: The body has no job.
    Put "/v1/validate/job" Read [InHandler] => validate::job(),
        query("namespace").takes(JobValidateRequest::schema).answers(&[Json(JobValidateResponse::schema)]);
    /// List scaling policies
    ///
    /// `type` selects by the policy's type, such as `horizontal`.
    Get "/v1/scaling/policies" Read [NamespaceOrAll(&[ListScalingPolicies])] => scaling::policies(),
        query("@read prefix job type").answers(&[Json(Vec::<ScalingPolicyStub>::schema)]);
    /// Read a scaling policy
    ///
    /// - 404: The policy is unknown.
    Get "/v1/scaling/policy/:policy" Read [Namespace(&[ReadScalingPolicy])] => scaling::policy(policy),
        query("@read").answers(&[Json(ScalingPolicyAnswer::schema)]);
};

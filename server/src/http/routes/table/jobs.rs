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
    Get "/v1/jobs" Read [Namespace(&[ListJobs])] => jobs::list(),
        query("@read @page meta").answers(&[Json(Vec::<JobStub>::schema)]);
    Put "/v1/jobs" Write [InHandler] => jobs::register(),
        query("namespace").takes(RegisterRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    Get "/v1/jobs/statuses" Read [READ_JOB] => statuses::list(),
        query("@read @page include_children").answers(&[Json(Vec::<JobStatus>::schema)]);
    Put "/v1/jobs/statuses" Read [READ_JOB] => statuses::some(),
        query("@read @page").takes(JobStatusesRequest::schema).answers(&[Json(Vec::<JobStatus>::schema)]);
    Put "/v1/jobs/parse" Local [Namespace(&[ParseJob, SubmitJob])] => parse::job_file(),
        query("namespace").takes(ParseRequest::schema).answers(&[Json(ParsedJob::schema)]);
    Get "/v1/job/*job/summary" Read [READ_JOB] => jobs::summary(job),
        query("@read").answers(&[Json(JobSummary::schema)]);
    Get "/v1/job/*job/versions" Read [READ_JOB] => jobs::versions(job),
        query("@read diffs diff_version diff_tag").answers(&[Json(JobVersions::schema)]);
    Get "/v1/job/*job/action" Session [Public] => client::without_socket(),
        query("namespace action alloc_id task tty ws_handshake").with_status(101);
    Get "/v1/job/*job/explain" Read [READ_JOB] => explain::job(job),
        query("@read").answers(&[Json(JobExplanation::schema)]);
    Get "/v1/job/*job/services" Read [READ_JOB] => services::of_job(job),
        query("@read").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    Get "/v1/job/*job/allocations" Read [READ_JOB] => allocations::of_job(job),
        query("@read all").answers(&[Json(Vec::<AllocStub>::schema)]);
    Get "/v1/job/*job/evaluations" Read [READ_JOB] => evaluations::of_job(job),
        query("@read").answers(&[Json(Vec::<Evaluation>::schema)]);
    Get "/v1/job/*job/deployments" Read [READ_JOB] => deployments::of_job(job),
        query("@read all").answers(&[Json(Vec::<Deployment>::schema)]);
    Get "/v1/job/*job/deployment" Read [READ_JOB] => deployments::latest_of_job(job),
        query("@read").answers(&[Json(Option::<Deployment>::schema)]);
    Get "/v1/job/*job/submission" Read [READ_JOB] => job_actions::submission(job),
        query("@read version").answers(&[Json(JobSubmission::schema)]);
    Put "/v1/job/*job/dispatch/payload" Write [Namespace(&[DispatchJob])] => job_actions::dispatch_payload(job),
        query("namespace idempotency_token").takes_bytes().answers(&[Json(DispatchResponse::schema)]);
    Put "/v1/job/*job/dispatch" Write [Namespace(&[DispatchJob])] => job_actions::dispatch(job),
        query("namespace idempotency_token").takes(DispatchRequest::schema)
            .answers(&[Json(DispatchResponse::schema)]);
    Put "/v1/job/*job/revert" Write [Namespace(&[SubmitJob, RevertJob])] => job_actions::revert(job),
        query("namespace").takes(RevertRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    Put "/v1/job/*job/stable" Write [Namespace(&[SubmitJob, StableJob])] => job_actions::stable(job),
        query("namespace").takes(StableRequest::schema).answers(&[Json(StableResponse::schema)]);
    Put "/v1/job/*job/plan" Write [InHandler] => job_actions::plan(job),
        query("namespace").takes(PlanRequest::schema).answers(&[Json(PlanResponse::schema)]);
    Put "/v1/job/*job/evaluate" Write [Namespace(&[SubmitJob, EvaluateJob])] => job_actions::evaluate(job),
        query("namespace").may_take(EvaluateRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    Put "/v1/job/*job/periodic/force" Write [Namespace(&[SubmitJob, DispatchJob, ForcePeriodicJob])]
        => job_actions::force_periodic(job),
        query("namespace").answers(&[Json(PeriodicForceResponse::schema)]);
    Get "/v1/job/*job/scale" Read [Namespace(&[ReadJob, ReadJobScaling])] => scaling::status(job),
        query("@read").answers(&[Json(ScaleStatus::schema)]);
    Put "/v1/job/*job/scale" Write [Namespace(&[SubmitJob, ScaleJob])] => job_actions::scale(job),
        query("namespace").takes(ScaleRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    Get "/v1/job/*job/actions" Read [READ_JOB] => job_actions::actions(job),
        query("@read").answers(&[Json(Vec::<JobAction>::schema)]);
    Put "/v1/job/*job/versions/:tag/tag" Write [Namespace(&[SubmitJob, TagJobVersion])] => job_actions::tag(job, tag),
        query("namespace").may_take(TagRequest::schema).answers(&[Json(TagResponse::schema)]);
    Delete "/v1/job/*job/versions/:tag/tag" Write [Namespace(&[SubmitJob, TagJobVersion])]
        => job_actions::untag(job, tag),
        query("namespace").answers(&[Json(TagResponse::schema)]);
    Get "/v1/job/*job" Read [READ_JOB] => jobs::read(job),
        query("@read").answers(&[Json(Job::schema)]);
    Put "/v1/job/*job" Write [InHandler] => jobs::update(job),
        query("namespace").takes(RegisterRequest::schema).answers(&[Json(RegisterResponse::schema)]);
    Delete "/v1/job/*job" Write [Namespace(&[SubmitJob, PurgeJob, DeregisterJob])] => jobs::deregister(job),
        query("namespace purge global no_shutdown_delay eval_priority").answers(&[Json(DeregisterResponse::schema)]);
    Put "/v1/validate/job" Read [InHandler] => validate::job(),
        query("namespace").takes(JobValidateRequest::schema).answers(&[Json(JobValidateResponse::schema)]);
    Get "/v1/scaling/policies" Read [NamespaceOrAll(&[ListScalingPolicies])] => scaling::policies(),
        query("@read prefix job type").answers(&[Json(Vec::<ScalingPolicyStub>::schema)]);
    Get "/v1/scaling/policy/:policy" Read [Namespace(&[ReadScalingPolicy])] => scaling::policy(policy),
        query("@read").answers(&[Json(ScalingPolicyAnswer::schema)]);
};

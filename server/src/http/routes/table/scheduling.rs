//! Routes for allocations, evaluations and deployments.

use std::collections::BTreeMap;

use api::actions::{
    DeploymentAllocHealthRequest, DeploymentPauseRequest, DeploymentPromoteRequest, DeploymentUnblockRequest,
    DeploymentUpdated, EvalCount, EvalDeleteRequest, EvalsDeleted,
};
use api::allocations::{AllocStub, Allocation};
use api::client::{AllocStopResponse, CheckStatus};
use api::deployments::Deployment;
use api::evaluations::Evaluation;
use api::explain::EvaluationExplanation;
use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use api::services::ServiceRegistration;
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{
    allocations, client, deployment_actions, deployments, eval_actions, evaluations, explain, services,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/allocations" Read [READ_JOB] => allocations::list(),
        query("@read @page resources task_states").answers(&[Json(Vec::<AllocStub>::schema)]);
    Get "/v1/allocation/:alloc" Read [OrAgent(&Alloc(&[ReadJob]))] => allocations::read(alloc),
        query("@read").answers(&[Json(Allocation::schema)]);
    Put "/v1/allocation/:alloc/stop" Write [Alloc(&[AllocLifecycle])] => allocations::stop(alloc),
        query("namespace no_shutdown_delay reschedule").answers(&[Json(AllocStopResponse::schema)]);
    Get "/v1/allocation/:alloc/services" Read [READ_JOB] => services::of_alloc(alloc),
        query("@read").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    Get "/v1/allocation/:alloc/checks" Session [Alloc(&[ReadJob])] => allocations::checks(alloc),
        query("namespace").answers(&[Json(Option::<BTreeMap<String, CheckStatus>>::schema)]);
    Get "/v1/allocation/:alloc/:what" Local [Public] => client::no_resource(),
        no_query().always_fails();
    Get "/v1/evaluations" Read [READ_JOB] => evaluations::list(),
        query("@read @page job status").answers(&[Json(Vec::<Evaluation>::schema)]);
    Delete "/v1/evaluations" Write [Management] => eval_actions::delete(),
        query("namespace").takes(EvalDeleteRequest::schema).answers(&[Json(EvalsDeleted::schema)]);
    Get "/v1/evaluations/count" Read [READ_JOB] => eval_actions::count(),
        query("@read prefix filter").answers(&[Json(EvalCount::schema)]);
    Get "/v1/evaluation/:eval/explain" Read [ReadEval] => explain::evaluation(eval),
        query("@read").answers(&[Json(EvaluationExplanation::schema)]);
    Get "/v1/evaluation/*eval/allocations" Read [ReadEval] => allocations::of_eval(eval),
        query("@read").answers(&[Json(Vec::<AllocStub>::schema)]);
    Get "/v1/evaluation/*eval" Read [ReadEval] => evaluations::read(eval),
        query("@read related").answers(&[Json(Evaluation::schema)]);
    Get "/v1/deployments" Read [READ_JOB] => deployments::list(),
        query("@read @page").answers(&[Json(Vec::<Deployment>::schema)]);
    Put "/v1/deployment/fail/:deployment" Write [ChangeDeployment(&[SubmitJob, FailDeployment])]
        => deployment_actions::fail(deployment),
        no_query().answers(&[Json(DeploymentUpdated::schema)]);
    Put "/v1/deployment/pause/:deployment" Write [ChangeDeployment(&[SubmitJob, PauseDeployment])]
        => deployment_actions::pause(deployment),
        no_query().takes(DeploymentPauseRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    Put "/v1/deployment/promote/:deployment" Write [ChangeDeployment(&[SubmitJob, PromoteDeployment])]
        => deployment_actions::promote(deployment),
        no_query().takes(DeploymentPromoteRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    Put "/v1/deployment/unblock/:deployment" Write [ChangeDeployment(&[SubmitJob, UnblockDeployment])]
        => deployment_actions::unblock(deployment),
        no_query().takes(DeploymentUnblockRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    Put "/v1/deployment/allocation-health/:deployment" Write [ChangeDeployment(&[SubmitJob, SetAllocHealthDeployment])]
        => deployment_actions::health(deployment),
        no_query().takes(DeploymentAllocHealthRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    Get "/v1/deployment/allocations/:deployment" Read [ReadDeployment] => allocations::of_deployment(deployment),
        query("@read").answers(&[Json(Vec::<AllocStub>::schema)]);
    Get "/v1/deployment/*deployment" Read [ReadDeployment] => deployments::read(deployment),
        query("@read").answers(&[Json(Deployment::schema)]);
};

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
    /// List allocations
    Get "/v1/allocations" Read [READ_JOB] => allocations::list(),
        query("@read @page resources task_states").answers(&[Json(Vec::<AllocStub>::schema)]);
    /// Read an allocation
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/allocation/:alloc" Read [OrAgent(&Alloc(&[ReadJob]))] => allocations::read(alloc),
        query("@read").answers(&[Json(Allocation::schema)]);
    /// Stop an allocation
    ///
    /// The scheduler places a replacement if the job still needs one.
    ///
    /// - 404: The allocation is unknown.
    Put "/v1/allocation/:alloc/stop" Write [Alloc(&[AllocLifecycle])] => allocations::stop(alloc),
        query("namespace no_shutdown_delay reschedule").answers(&[Json(AllocStopResponse::schema)]);
    /// Hold an allocation stopped
    ///
    /// The allocation of a service stops, and gets no replacement until it is released. Nomad does not have this
    /// endpoint.
    ///
    /// - 400: The allocation has a replacement, is a canary, or belongs to no running service.
    /// - 404: The allocation is unknown.
    Put "/v1/allocation/:alloc/hold" Write [Alloc(&[AllocLifecycle])] => allocations::hold(alloc),
        query("namespace").answers(&[Json(AllocStopResponse::schema)]);
    /// Release an allocation that is held
    ///
    /// The scheduler places its replacement, on the same node if it can. Nomad does not have this endpoint.
    ///
    /// - 400: The allocation is not held.
    /// - 404: The allocation is unknown.
    Put "/v1/allocation/:alloc/release" Write [Alloc(&[AllocLifecycle])] => allocations::release(alloc),
        query("namespace").answers(&[Json(AllocStopResponse::schema)]);
    /// List an allocation's service registrations
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/allocation/:alloc/services" Read [READ_JOB] => services::of_alloc(alloc),
        query("@read").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    /// Read the results of an allocation's checks
    ///
    /// The allocation's node responds, with the results by the id of the check.
    ///
    /// - 404: The allocation is unknown.
    Get "/v1/allocation/:alloc/checks" Session [Alloc(&[ReadJob])] => allocations::checks(alloc),
        query("namespace").answers(&[Json(Option::<BTreeMap<String, CheckStatus>>::schema)]);
    /// Returns 404 for every other path below an allocation.
    Get "/v1/allocation/:alloc/:what" Any [Public] => client::no_resource(),
        no_query().always_fails();
    /// List evaluations
    Get "/v1/evaluations" Read [READ_JOB] => evaluations::list(),
        query("@read @page job status").answers(&[Json(Vec::<Evaluation>::schema)]);
    /// Delete evaluations
    ///
    /// This is for repairs, and works only while `PauseEvalBroker` is set in the scheduler's configuration.
    ///
    /// - 400: The body has both ids and a filter, or neither.
    /// - 500: The broker is not paused, or a named evaluation is unknown or still needed.
    Delete "/v1/evaluations" Write [Management] => eval_actions::delete(),
        query("namespace").takes(EvalDeleteRequest::schema).answers(&[Json(EvalsDeleted::schema)]);
    /// Count evaluations
    ///
    /// - 500: The filter is invalid.
    Get "/v1/evaluations/count" Read [READ_JOB] => eval_actions::count(),
        query("@read prefix filter").answers(&[Json(EvalCount::schema)]);
    /// Explain an evaluation
    ///
    /// Says what the scheduler saw and placed for each group. Nomad does not have this endpoint.
    ///
    /// - 404: The evaluation is unknown.
    Get "/v1/evaluation/:eval/explain" Read [ReadEval] => explain::evaluation(eval),
        query("@read").answers(&[Json(EvaluationExplanation::schema)]);
    /// List an evaluation's allocations
    Get "/v1/evaluation/*eval/allocations" Read [ReadEval] => allocations::of_eval(eval),
        query("@read").answers(&[Json(Vec::<AllocStub>::schema)]);
    /// Read an evaluation
    ///
    /// To learn what a registration led to, read its evaluation until `Status` is no longer `pending`.
    ///
    /// - 404: The evaluation is unknown.
    Get "/v1/evaluation/*eval" Read [ReadEval] => evaluations::read(eval),
        query("@read related").answers(&[Json(Evaluation::schema)]);
    /// List deployments
    Get "/v1/deployments" Read [READ_JOB] => deployments::list(),
        query("@read @page").answers(&[Json(Vec::<Deployment>::schema)]);
    /// Fail a deployment
    ///
    /// No further allocations are updated. With `AutoRevert`, the job returns to its last stable version.
    ///
    /// - 500: The deployment is unknown or has ended.
    Put "/v1/deployment/fail/:deployment" Write [ChangeDeployment(&[SubmitJob, FailDeployment])]
        => deployment_actions::fail(deployment),
        no_query().answers(&[Json(DeploymentUpdated::schema)]);
    /// Pause or resume a deployment
    ///
    /// - 400: `DeploymentID` is missing or differs from the path.
    /// - 500: The deployment is unknown or has ended.
    Put "/v1/deployment/pause/:deployment" Write [ChangeDeployment(&[SubmitJob, PauseDeployment])]
        => deployment_actions::pause(deployment),
        no_query().takes(DeploymentPauseRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    /// Promote a deployment's canaries
    ///
    /// The update of the remaining allocations then begins.
    ///
    /// - 400: `DeploymentID` is missing or differs from the path.
    /// - 500: The deployment is unknown or has ended, or its canaries are not healthy.
    Put "/v1/deployment/promote/:deployment" Write [ChangeDeployment(&[SubmitJob, PromoteDeployment])]
        => deployment_actions::promote(deployment),
        no_query().takes(DeploymentPromoteRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    /// Unblock a deployment
    ///
    /// Lets the blocked deployment of a multiregion job succeed in this region, whatever the others do. For a
    /// deployment of any other job it changes nothing.
    ///
    /// - 400: `DeploymentID` is missing or differs from the path.
    /// - 500: The deployment is unknown or has ended.
    Put "/v1/deployment/unblock/:deployment" Write [ChangeDeployment(&[SubmitJob, UnblockDeployment])]
        => deployment_actions::unblock(deployment),
        no_query().takes(DeploymentUnblockRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    /// Set the health of a deployment's allocations
    ///
    /// This is how allocations become healthy if the job's `HealthCheck` is `manual`.
    ///
    /// - 400: `DeploymentID` is missing or differs from the path.
    /// - 500: The deployment is unknown or has ended, or the body names no allocation or an unknown one.
    Put "/v1/deployment/allocation-health/:deployment" Write [ChangeDeployment(&[SubmitJob, SetAllocHealthDeployment])]
        => deployment_actions::health(deployment),
        no_query().takes(DeploymentAllocHealthRequest::schema).answers(&[Json(DeploymentUpdated::schema)]);
    /// List a deployment's allocations
    Get "/v1/deployment/allocations/:deployment" Read [ReadDeployment] => allocations::of_deployment(deployment),
        query("@read").answers(&[Json(Vec::<AllocStub>::schema)]);
    /// Read a deployment
    ///
    /// - 404: The deployment is unknown.
    Get "/v1/deployment/*deployment" Read [ReadDeployment] => deployments::read(deployment),
        query("@read").answers(&[Json(Deployment::schema)]);
};

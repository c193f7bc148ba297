//! Handlers for operations on an existing job, such as plan, dispatch, revert, scale and tag.

use std::sync::Arc;

use api::job_actions::{
    DispatchRequest, DispatchResponse, EvaluateRequest, JobAction, PeriodicForceResponse, RevertRequest,
    ScaleRequest, StableRequest, StableResponse, TagRequest, TagResponse,
};
use api::jobs::RegisterResponse;
use api::plan::PlanRequest;
use model::id::JobKey;
use serde::Serialize;
use state::Table;

use super::jobs::{key, register_response};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::pieces::Document;
use crate::http::pipeline::destination;
use app::jobs::dispatch::ChildJob;
use app::jobs::scaling::check_scaling_request;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

pub(super) fn key_of(request: &Request, id: &str) -> JobKey {
    JobKey::new(namespace_or_default(request.namespace()), id)
}

fn answer<T: Serialize>(request: &Request, body: &T, index: u64) -> Response {
    request.respond(body).with_header("x-nomad-index", index)
}

fn bad(text: &str) -> ApiError {
    ApiError::BadRequest(text.to_owned())
}

/// Returns the source of a job version.
pub(crate) async fn submission(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let version = request.param("version").parse::<u64>();
    let version = version.map_err(|_| bad("Unable to parse job submission version parameter"))?;
    blocking::read(app, request, &[Table::Jobs], |state, options| {
        match state.job_submission(&key(options, id), version) {
            Some(submission) => Found::new(submission.clone()),
            None => Found::missing("job source not found"),
        }
    })
    .await
}

pub(crate) async fn revert(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: RevertRequest = api::json::from_slice(&request.body)?;
    same_job(&body.job_id, id)?;
    let written = app.jobs().revert_job(&request.caller, &key_of(request, id), &body).await?;
    let answer = answer(request, &register_response(&written), written.index);
    Ok(answer.with_header("x-nomad-knownleader", false))
}

/// Checks that the body and the path name the same job.
fn same_job(named: &str, id: &str) -> Result<(), ApiError> {
    match named {
        "" => Err(bad("JobID must be specified")),
        named if named != id => Err(bad("Job ID does not match")),
        _ => Ok(()),
    }
}

pub(crate) async fn stable(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: StableRequest = api::json::from_slice(&request.body)?;
    same_job(&body.job_id, id)?;
    let written = app.jobs().mark_stable(key_of(request, id), body.job_version, body.stable).await?;
    let body = StableResponse { index: written.index, job_modify_index: written.job_modify_index };
    Ok(answer(request, &body, written.index))
}

/// Runs a registration as a dry run.
pub(crate) async fn plan(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let mut body: PlanRequest = api::json::from_slice(&request.body)?;
    destination::settle(app, request, &mut body.job);
    if body.job.as_ref().is_some_and(|job| job.id.as_deref() != Some(id)) {
        return Err(bad("Job ID does not match"));
    }
    let plan = app.jobs().plan_with_left_regions(request, body).await?;
    let response = match request.copy_order() {
        // Another region decodes it as a whole.
        Some(_) => plan.json.whole(&plan.account)?.into_json_response(),
        None => Document(plan.json).send(app, request, plan.account)?,
    };
    Ok(response.with_header("x-nomad-index", plan.index))
}

pub(crate) async fn evaluate(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let mut force = false;
    if !request.body.is_empty() {
        let body: EvaluateRequest = api::json::from_slice(&request.body)?;
        match body.job_id.as_str() {
            "" => return Err(bad("Job ID must be specified")),
            named if named != id => return Err(bad("JobID not same as job name")),
            _ => force = body.eval_options.force_reschedule,
        }
    }
    let written = app.jobs().evaluate_job(&key_of(request, id), force).await?;
    Ok(answer(request, &register_response(&written), written.index))
}

pub(crate) async fn scale(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: ScaleRequest = api::json::from_slice(&request.body)?;
    check_scaling_request(&body, &key_of(request, id)).map_err(ApiError::BadRequest)?;
    app.access().accepts_jobs_from(&request.caller)?;
    let written = app.jobs().scale_job(&request.caller, key_of(request, id), body).await?;
    let body = RegisterResponse { known_leader: true, ..register_response(&written) };
    Ok(answer(request, &body, written.index))
}

pub(crate) async fn dispatch(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: DispatchRequest = api::json::from_slice(&request.body)?;
    if !body.job_id.is_empty() {
        same_job(&body.job_id, id)?;
    }
    app.access().accepts_jobs_from(&request.caller)?;
    if request.params.flag("attach")? {
        request.caller.may_attach(key_of(request, id).namespace())?;
    }
    let child = app.jobs().dispatch_job(&request.caller, &key_of(request, id), body, token(request)).await?;
    launched(app, request, child)
}

/// The body is the payload itself.
pub(crate) async fn dispatch_payload(
    app: &HttpApp,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let body = DispatchRequest { payload: request.body.to_vec().into(), ..DispatchRequest::default() };
    app.access().accepts_jobs_from(&request.caller)?;
    let child = app.jobs().dispatch_job(&request.caller, &key_of(request, id), body, token(request)).await?;
    launched(app, request, child)
}

fn token(request: &Request) -> &str {
    request.param("idempotency_token")
}

fn launched(app: &HttpApp, request: &Request, child: ChildJob) -> Result<Response, ApiError> {
    let body = DispatchResponse {
        warnings: app.jobs().child_warnings(&request.caller, &key_of(request, &child.id)),
        dispatched_job_id: child.id,
        eval_id: child.eval_id.text(),
        eval_create_index: if child.eval_id.is_nil() { 0 } else { child.index },
        job_create_index: child.create_index,
        index: child.index,
    };
    Ok(answer(request, &body, child.index))
}

pub(crate) async fn force_periodic(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let child = app.jobs().force_periodic(&key_of(request, id)).await?;
    let body = PeriodicForceResponse {
        warnings: app.jobs().child_warnings(&request.caller, &key_of(request, &child.id)),
        eval_id: child.eval_id.text(),
        eval_create_index: if child.eval_id.is_nil() { 0 } else { child.index },
        index: child.index,
    };
    Ok(answer(request, &body, child.index))
}

pub(crate) async fn tag(
    app: &HttpApp,
    request: &Request,
    id: &str,
    name: &str,
) -> Result<Response, ApiError> {
    let body: TagRequest = match request.body.is_empty() {
        true => TagRequest::default(),
        false => api::json::from_slice(&request.body)?,
    };
    let description = body.description.clone();
    let written = app.jobs().tag_job(key_of(request, id), name, body).await?;
    let tagged_time = tagged_time(app, &key_of(request, id), name);
    let index = written.index;
    let body =
        TagResponse { name: name.to_owned(), description, tagged_time, index, ..TagResponse::default() };
    Ok(answer(request, &body, index))
}

fn tagged_time(app: &HttpApp, key: &JobKey, name: &str) -> i64 {
    let versions = app.state().job_versions(key);
    let tags = versions.iter().filter_map(|job| job.version_tag.as_ref());
    tags.filter(|tag| tag.name == name).map(|tag| tag.tagged_time_ns).next().unwrap_or(0)
}

pub(crate) async fn untag(
    app: &HttpApp,
    request: &Request,
    id: &str,
    name: &str,
) -> Result<Response, ApiError> {
    let written = app.jobs().untag_job(key_of(request, id), name).await?;
    Ok(answer(request, &TagResponse { index: written.index, ..TagResponse::default() }, written.index))
}

/// Lists the actions defined in the job's tasks.
pub(crate) async fn actions(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Jobs], |state, options| {
        let Some(job) = state.job(&key(options, id)) else {
            let unknown = ApiError::Refused(format!("Unknown job \"{id}\""));
            return Found::of(Err(unknown));
        };
        let mut found = Vec::new();
        for group in &job.task_groups {
            for task in &group.tasks {
                found.extend(task.actions.iter().map(|action| JobAction {
                    name: action.name.clone(),
                    command: action.command.clone(),
                    args: action.args.clone(),
                    task_name: task.name.clone(),
                    task_group_name: group.name.clone(),
                }));
            }
        }
        Found::new(found).unchanged_since(job.job_modify_index)
    })
    .await
}

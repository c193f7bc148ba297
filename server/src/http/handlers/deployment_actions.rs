//! Handlers that fail, pause, promote and unblock deployments, and set allocation health.

use std::sync::Arc;

use api::actions::{
    DeploymentAllocHealthRequest, DeploymentPauseRequest, DeploymentPromoteRequest, DeploymentUnblockRequest,
    DeploymentUpdated,
};
use model::id::{AllocId, DeploymentId, EvalId};
use state::{Answer, DeploymentAction, Operation, Refusal};

use crate::http::HttpApp;
use crate::http::lookup;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn fail(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    change(app, request, known(app, request, id)?, DeploymentAction::Fail).await
}

pub(crate) async fn pause(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: DeploymentPauseRequest = api::json::from_slice(&request.body)?;
    same(&body.deployment_id, id)?;
    let action = if body.pause { DeploymentAction::Pause } else { DeploymentAction::Resume };
    change(app, request, known(app, request, id)?, action).await
}

pub(crate) async fn promote(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: DeploymentPromoteRequest = api::json::from_slice(&request.body)?;
    same(&body.deployment_id, id)?;
    let action = DeploymentAction::Promote { all: body.all, groups: body.groups.unwrap_or_default() };
    change(app, request, known(app, request, id)?, action).await
}

/// As in Nomad's free edition, an active deployment of one region gets a response of zero values.
pub(crate) async fn unblock(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: DeploymentUnblockRequest = api::json::from_slice(&request.body)?;
    same(&body.deployment_id, id)?;
    let id = known(app, request, id)?;
    if app.state().deployment(id).is_some_and(|deployment| !deployment.rollout_id.is_nil()) {
        return change(app, request, id, DeploymentAction::Unblock).await;
    }
    if app.state().deployment(id).is_some_and(|deployment| !deployment.status.active()) {
        return Err(ApiError::Refused("can't unblock terminal deployment".into()));
    }
    let nothing = DeploymentUpdated::default();
    Ok(request.respond(&nothing).with_header("x-nomad-index", 0))
}

pub(crate) async fn health(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: DeploymentAllocHealthRequest = api::json::from_slice(&request.body)?;
    same(&body.deployment_id, id)?;
    let (healthy, unhealthy) = (body.healthy.unwrap_or_default(), body.unhealthy.unwrap_or_default());
    if healthy.is_empty() && unhealthy.is_empty() {
        let fault = "must specify at least one healthy/unhealthy allocation ID";
        return Err(ApiError::Refused(fault.into()));
    }
    let id = known(app, request, id)?;
    if app.state().deployment(id).is_some_and(|deployment| !deployment.status.active()) {
        return Err(ApiError::Refused("can't set health of allocations for a terminal deployment".into()));
    }
    let ids = |texts: Vec<String>| -> Result<Vec<AllocId>, ApiError> {
        let id =
            |text: String| text.parse().map_err(|_| ApiError::Refused(format!("unknown alloc \"{text}\"")));
        texts.into_iter().map(id).collect()
    };
    let action = DeploymentAction::SetHealth { healthy: ids(healthy)?, unhealthy: ids(unhealthy)? };
    change(app, request, id, action).await
}

/// Checks that the body and the path name the same deployment.
fn same(named: &str, id: &str) -> Result<(), ApiError> {
    match named {
        "" => Err(ApiError::BadRequest("DeploymentID must be specified".into())),
        named if named != id => Err(ApiError::BadRequest("Deployment ID does not match".into())),
        _ => Ok(()),
    }
}

fn known(app: &HttpApp, request: &Request, id: &str) -> Result<DeploymentId, ApiError> {
    if id.is_empty() {
        return Err(ApiError::Refused("missing deployment ID".into()));
    }
    let id = DeploymentId(lookup::id(id, "deployment")?);
    match app.state().deployment(id).filter(|found| request.allows(&found.namespace)) {
        Some(_) => Ok(id),
        None => Err(ApiError::Refused(Refusal::DeploymentNotFound.to_string())),
    }
}

async fn change(
    app: &Arc<HttpApp>,
    request: &Request,
    id: DeploymentId,
    action: DeploymentAction,
) -> Result<Response, ApiError> {
    let eval_id = EvalId(app.mint.uuid());
    let done = app.operate(Operation::ChangeDeployment { id, action, eval_id }).await?;
    let (eval_id, reverted) = match done.answer {
        Answer::Deployment { eval_id, reverted } => (eval_id, reverted),
        _ => (EvalId::NIL, None),
    };
    let answer = DeploymentUpdated {
        deployment_modify_index: done.index,
        eval_create_index: if eval_id.is_nil() { 0 } else { done.index },
        eval_id: eval_id.text(),
        index: done.index,
        reverted_job_version: reverted,
    };
    Ok(request.respond(&answer).with_header("x-nomad-index", done.index))
}

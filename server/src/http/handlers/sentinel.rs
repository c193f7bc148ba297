//! Handlers for Sentinel policies.

use std::sync::Arc;

use api::sentinel::{Policy, PolicyStub};
use state::Table;

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    require_acls(app)?;
    blocking::read(app, request, &[Table::Configurations], |state, options| {
        let policies = state.sentinel_policies(&options.prefix).map(|policy| PolicyStub::from(&**policy));
        Found::new(policies.collect::<Vec<_>>())
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    require_acls_and_name(app, name)?;
    blocking::read(app, request, &[Table::Configurations], |state, _| match state.sentinel_policy(name) {
        Some(policy) => Found::new(Policy::from(&**policy)).unchanged_since(policy.modify_index),
        None => Found::missing("Sentinel policy not found"),
    })
    .await
}

pub(crate) async fn put(app: &HttpApp, request: &Request, name: &str) -> Result<Response, ApiError> {
    Ok(Response::written(app.policies().put_policy(submitted(app, request, name)?).await?))
}

pub(crate) async fn delete(app: &HttpApp, _: &Request, name: &str) -> Result<Response, ApiError> {
    require_acls_and_name(app, name)?;
    Ok(Response::written(app.policies().delete_policy(name).await?))
}

pub(crate) async fn dry_run(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    let (policy, trying, caller) = (submitted(app, request, name)?, app.clone(), request.caller.clone());
    let turn = app.long_work.turn(&caller.team()).await;
    let tried = turn.run(move || trying.policies().dry_run(&caller, policy)).await?;
    Ok(request.respond(&tried))
}

fn submitted(app: &HttpApp, request: &Request, name: &str) -> Result<Policy, ApiError> {
    require_acls_and_name(app, name)?;
    let policy: Policy = api::json::from_slice(&request.body)?;
    if policy.name != name {
        return Err(ApiError::BadRequest("Sentinel policy name does not match request path".to_owned()));
    }
    super::policy_text::check_line_ends(&policy.policy)?;
    Ok(policy)
}

/// Without ACLs, a caller that a policy refuses could delete it.
fn require_acls(app: &HttpApp) -> Result<(), ApiError> {
    if app.acls_enabled() { Ok(()) } else { Err(ApiError::acls_disabled()) }
}

fn require_acls_and_name(app: &HttpApp, name: &str) -> Result<(), ApiError> {
    require_acls(app)?;
    if name.is_empty() { Err(ApiError::BadRequest("Missing Policy Name".to_owned())) } else { Ok(()) }
}

//! Handlers for quotas and their usage.

use std::sync::Arc;

use acl::{Capability, Right, Scope};
use api::quotas::{QuotaSpec, QuotaUsage};
use model::Quota;
use model::job::validate::Faults;
use serde::Serialize;
use state::{Operation, State, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::access::may_read_quota;
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

const SPEC_TABLES: &[Table] = &[Table::Namespaces];
const USAGE_TABLES: &[Table] = &[Table::Namespaces, Table::Allocs, Table::Variables, Table::Nodes];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    all(app, request, SPEC_TABLES, |_, quota| QuotaSpec::from(quota)).await
}

pub(crate) async fn list_usages(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    all(app, request, USAGE_TABLES, usage).await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    one(app, request, name, SPEC_TABLES, |_, quota| QuotaSpec::from(quota)).await
}

pub(crate) async fn read_usage(
    app: &Arc<HttpApp>,
    request: &Request,
    name: &str,
) -> Result<Response, ApiError> {
    one(app, request, name, USAGE_TABLES, usage).await
}

/// Creates or replaces the quota in the body.
pub(crate) async fn put(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    put_at(app, request, "").await
}

/// Like [`put`], but the name in the body must match the path.
pub(crate) async fn put_at(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    let mut body: QuotaSpec = api::json::from_slice(&request.body)?;
    let name = body.name.clone();
    if !path.is_empty() && path != name {
        return Err(ApiError::BadRequest("Quota name does not match request path".into()));
    }
    if let Some(stored) = app.state().quota(&name) {
        body.settle_edits(&QuotaSpec::from(&**stored));
    }
    let invalid =
        |faults| ApiError::BadRequest(format!("Invalid quota {name:?}: {}", Faults::from_lines(faults)));
    let quota = Box::new(body.into_model(app.regions().own(), &app.regions().known()).map_err(invalid)?);
    Ok(Response::written(app.operate(Operation::PutQuota { quota }).await?.index))
}

pub(crate) async fn delete(app: &Arc<HttpApp>, _: &Request, name: &str) -> Result<Response, ApiError> {
    Ok(Response::written(app.operate(Operation::DeleteQuota { name: name.to_owned() }).await?.index))
}

async fn all<T: Serialize>(
    app: &Arc<HttpApp>,
    request: &Request,
    tables: &[Table],
    show: fn(&State, &Quota) -> T,
) -> Result<Response, ApiError> {
    blocking::read(app, request, tables, |state, options| {
        let visible = state
            .quotas(&options.prefix)
            .filter(|quota| may_read_quota(&request.caller.rights, state, &quota.name));
        Found::new(visible.map(|quota| show(state, quota)).collect::<Vec<_>>())
    })
    .await
}

async fn one<T: Serialize>(
    app: &Arc<HttpApp>,
    request: &Request,
    name: &str,
    tables: &[Table],
    show: fn(&State, &Quota) -> T,
) -> Result<Response, ApiError> {
    blocking::read(app, request, tables, |state, _| {
        let found = state.quota(name).ok_or_else(|| ApiError::NotFound("Quota not found".to_owned()));
        let value = require(
            may_read_quota(&request.caller.rights, state, name),
            Right::Cluster(Scope::Quota, Capability::Read),
        )
        .and(found)
        .map(|quota| show(state, quota));
        Found::of(value)
    })
    .await
}

fn usage(state: &State, quota: &Quota) -> QuotaUsage {
    let of_allocs = state.quota_usage(&quota.name);
    QuotaUsage::new(quota, state.last_index(USAGE_TABLES), |pool| {
        let mut used = of_allocs.total(pool);
        used.extend(state.quota_storage(&quota.name, pool));
        used
    })
}

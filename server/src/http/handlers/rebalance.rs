//! Handlers for `/v1/operator/rebalance`.

use std::sync::Arc;

use acl::{Capability, Right};
use api::rebalance::RebalanceRequest;
use model::id::JobKey;

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let id = request.params.get("job").filter(|id| !id.is_empty()).map(str::to_owned);
    // A job is looked up in one namespace, as everywhere else. Without one, all namespaces are meant.
    let namespace =
        if id.is_some() { Some(namespace_or_default(request.namespace())) } else { request.namespace() };
    let namespace = namespace.filter(|name| !["", "*"].contains(name)).map(str::to_owned);
    if let Some((namespace, id)) = namespace.as_ref().zip(id.as_ref()) {
        request.caller.require(Right::In(namespace, &[Capability::ReadJob]))?;
        if app.state().job(&JobKey::new(namespace, id)).is_none() {
            return Err(ApiError::NotFound("job not found".to_owned()));
        }
    }
    let caller = request.caller.clone();
    let wanted = move |job: &model::Job| {
        namespace.as_ref().is_none_or(|name| *name == job.namespace)
            && id.as_ref().is_none_or(|id| *id == job.id)
            && caller.rights.namespace(&job.namespace, &[Capability::ReadJob])
    };
    let listed =
        app.jobs().list_moves(&request.caller.team(), request.params.flag("pending")?, wanted).await?;
    Ok(request.respond(&listed))
}

pub(crate) async fn begin(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: RebalanceRequest = api::json::from_slice(&request.body)?;
    for agreed in &body.moves {
        request.caller.require(Right::In(&agreed.namespace, &[Capability::ReadJob]))?;
        request.caller.require(Right::In(&agreed.namespace, &[Capability::AllocLifecycle]))?;
    }
    Ok(request.respond(&app.jobs().begin_moves(&request.caller.team(), body.moves.0).await?))
}

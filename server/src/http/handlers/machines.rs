//! Handlers for the cluster's own CA, its machines and their join tokens.

use std::sync::Arc;

use api::machines::JoinToken;
use model::NodeId;
use sorting::SliceOrder;
use state::Table;

use crate::http::blocking::{self, Found};
use crate::http::{HttpApp, lookup};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn ca(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    Ok(request.respond(&app.machines().describe_ca()?))
}

pub(crate) async fn rotate_ca(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    app.machines().rotate_ca(&api::json::from_slice(&request.body)?).await?;
    ca(app, request).await
}

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    app.machines().ca()?;
    blocking::read(app, request, &[Table::Configurations, Table::Nodes], |state, _| {
        Found::new(app.machines().list(state))
    })
    .await
}

pub(crate) async fn preview_removal(
    app: &HttpApp,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let (id, force) = (NodeId(lookup::id(id, "machine")?), request.params.flag("force")?);
    Ok(request.respond(&app.machines().preview_removal(&request.caller, id, force).await?))
}

pub(crate) async fn remove(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    let (id, force) = (NodeId(lookup::id(id, "machine")?), request.params.flag("force")?);
    Ok(request.respond(&app.machines().remove(&request.caller, id, force).await?))
}

pub(crate) async fn tokens(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    app.machines().ca()?;
    blocking::read(app, request, &[Table::Configurations], |state, _| {
        let mut tokens: Vec<_> = state.join_tokens().collect();
        tokens.order_by_key(|token| token.expires_at);
        Found::new(Vec::from_iter(tokens.into_iter().map(|token| JoinToken::of(token, app.machines().now()))))
    })
    .await
}

pub(crate) async fn create_token(app: &HttpApp, request: &Request) -> Result<Response, ApiError> {
    let token = app.machines().create_token(&request.caller, &api::json::from_slice(&request.body)?).await?;
    Ok(request.respond(&token))
}

pub(crate) async fn revoke_token(app: &HttpApp, request: &Request, id: &str) -> Result<Response, ApiError> {
    Ok(Response::written(app.machines().revoke_token(&request.caller, id).await?))
}

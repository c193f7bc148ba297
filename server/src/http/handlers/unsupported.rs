//! Handlers for unsupported features, which answer as Nomad Community Edition does, and for methods and paths that
//! Nomad rejects with a special response.

use std::sync::Arc;

use api::acl::Token;
use http::StatusCode;
use serde_json::json;

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

type HandlerResult = Result<Response, ApiError>;

pub(crate) async fn enterprise(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Ok(Response::text(StatusCode::NOT_IMPLEMENTED, "Nomad Enterprise only endpoint"))
}

pub(crate) async fn gossip_keyring(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Err(ApiError::Unsupported(
        "Drover has no gossip keyring: its servers do not gossip, they keep their members in raft",
    ))
}

/// There is no licence to show.
pub(crate) async fn license(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Ok(Response::empty(StatusCode::NO_CONTENT))
}

/// Nomad's error for a cluster without a gossip key has status 500.
pub(crate) async fn no_gossip_key(app: &Arc<HttpApp>, request: &Request) -> HandlerResult {
    let explained = gossip_keyring(app, request).await.unwrap_or_else(ApiError::into_response);
    Ok(Response { status: StatusCode::INTERNAL_SERVER_ERROR, ..explained })
}

/// Every ACL request while ACLs are off, and an unknown one while they are on.
pub(crate) async fn acl(app: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Err(if app.acls_enabled() { ApiError::NoRoute } else { ApiError::acls_disabled() })
}

/// The placeholder token that Nomad returns while access control is disabled.
pub(crate) fn token_without_acls() -> Token {
    Token {
        accessor_id: "acls-disabled".to_owned(),
        create_time: api::time::ZERO_TIME.to_owned(),
        name: "ACLs disabled token".to_owned(),
        kind: "client".to_owned(),
        ..Token::default()
    }
}

/// A list of a kind of volume that has no list: empty without a `type`, as in Nomad.
pub(crate) async fn volumes(_: &Arc<HttpApp>, request: &Request) -> HandlerResult {
    let none = request.respond(&json!([]));
    match request.params.get("type").unwrap_or_default() {
        "" => Ok(none),
        _ => Err(ApiError::NotFound("resource not found".into())),
    }
}

/// An unknown path under a known resource.
pub(crate) async fn no_resource(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Err(ApiError::NotFound("resource not found".into()))
}

/// Rejects a method with 404 instead of 405.
pub(crate) async fn not_found_method(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Err(ApiError::NotFound("Invalid method".into()))
}

/// Rejects a method with the usual 405.
pub(crate) async fn wrong_method(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Err(ApiError::MethodNotAllowed)
}

/// Rejects a method with 405 and an empty body.
pub(crate) async fn silent_wrong_method(_: &Arc<HttpApp>, _: &Request) -> HandlerResult {
    Ok(Response::empty(StatusCode::METHOD_NOT_ALLOWED))
}

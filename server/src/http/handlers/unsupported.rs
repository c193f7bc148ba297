//! Handlers for unsupported features, which answer as Nomad Community Edition does, and for methods and paths that
//! Nomad rejects with a special response.

use std::sync::Arc;

use api::acl::Token;
use api::volumes::VolumesRequest;
use http::StatusCode;
use serde_json::json;
use state::Table;

use crate::app::App;
use crate::error::ApiError;
use crate::http::blocking;
use crate::message::{Request, Response};

type HandlerResult = Result<Response, ApiError>;

pub(crate) async fn enterprise(_: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(Response::text(StatusCode::NOT_IMPLEMENTED, "Nomad Enterprise only endpoint"))
}

pub(crate) async fn gossip_keyring(_: &Arc<App>, _: &Request) -> HandlerResult {
    Err(ApiError::Unsupported(
        "Drover has no gossip keyring: its servers do not gossip, they keep their members in raft",
    ))
}

/// There is no licence to show.
pub(crate) async fn license(_: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(Response::empty(StatusCode::NO_CONTENT))
}

/// Nomad's error for a cluster without a gossip key has status 500.
pub(crate) async fn no_gossip_key(app: &Arc<App>, request: &Request) -> HandlerResult {
    let explained = gossip_keyring(app, request).await.unwrap_or_else(ApiError::into_response);
    Ok(Response { status: StatusCode::INTERNAL_SERVER_ERROR, ..explained })
}

pub(crate) async fn no_csi_plugin(_: &Arc<App>, _: &Request) -> HandlerResult {
    Err(ApiError::Server("no such plugin: Drover runs no CSI plugins".into()))
}

/// Every ACL request while ACLs are off, and an unknown one while they are on.
pub(crate) async fn acl(app: &Arc<App>, _: &Request) -> HandlerResult {
    Err(if app.acls_enabled() {
        ApiError::NoRoute
    } else {
        ApiError::BadRequest("ACL support disabled".into())
    })
}

/// The placeholder token that Nomad returns while access control is disabled.
pub(crate) async fn acl_token_self(app: &Arc<App>, request: &Request) -> HandlerResult {
    let token = Token {
        accessor_id: "acls-disabled".to_owned(),
        create_time: api::time::ZERO_TIME.to_owned(),
        name: "ACLs disabled token".to_owned(),
        kind: "client".to_owned(),
        ..Token::default()
    };
    Ok(indexed(app, Response::json(&token, request.params.pretty()), 0))
}

/// No CSI volume can be registered yet, so there are none.
pub(crate) async fn volumes(app: &Arc<App>, request: &Request) -> HandlerResult {
    let none = Response::json(&json!([]), request.params.pretty());
    match request.params.get("type").unwrap_or_default() {
        "" => Ok(none),
        "csi" => Ok(indexed(app, none, 0)),
        _ => Err(ApiError::NotFound("resource not found".into())),
    }
}

/// Validates a CSI volume registration, then rejects it because there are no CSI plugins.
pub(crate) async fn put_volumes(_: &Arc<App>, request: &Request) -> HandlerResult {
    let body: VolumesRequest = api::json::from_slice(&request.body)?;
    let Some(volume) = body.volumes.first() else {
        return Err(ApiError::Server("missing volume definition".into()));
    };
    let mut faults = Vec::new();
    if volume.id.is_empty() {
        faults.push("missing volume ID");
    }
    if volume.plugin_id.is_empty() {
        faults.push("missing plugin ID");
    }
    if volume.requested_capabilities.is_empty() {
        faults.push("must include at least one capability block");
    }
    if !faults.is_empty() {
        return Err(ApiError::Server(format!("validation: {}", faults.join(", "))));
    }
    Err(ApiError::Server(format!("no CSI plugin named: {} could be found", volume.plugin_id)))
}

pub(crate) async fn volume(app: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(indexed(app, ApiError::NotFound("volume not found".into()).into_response(), 0))
}

pub(crate) async fn delete_volume(_: &Arc<App>, _: &Request, id: &str) -> HandlerResult {
    Err(ApiError::Server(format!("volume not found: {id}")))
}

pub(crate) async fn plugins(app: &Arc<App>, request: &Request) -> HandlerResult {
    let none = Response::json(&json!([]), request.params.pretty());
    match request.params.get("type").unwrap_or_default() {
        "" => Ok(none),
        "csi" => Ok(indexed(app, none, app.state().table_index(Table::Jobs))),
        _ => Ok(Response::empty(StatusCode::OK)),
    }
}

pub(crate) async fn plugin(app: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(indexed(app, ApiError::NotFound("plugin not found".into()).into_response(), 0))
}

/// An unknown path under a known resource.
pub(crate) async fn no_resource(_: &Arc<App>, _: &Request) -> HandlerResult {
    Err(ApiError::NotFound("resource not found".into()))
}

/// Rejects a method with 404 instead of 405.
pub(crate) async fn not_found_method(_: &Arc<App>, _: &Request) -> HandlerResult {
    Err(ApiError::NotFound("Invalid method".into()))
}

/// Rejects a method with the usual 405.
pub(crate) async fn wrong_method(_: &Arc<App>, _: &Request) -> HandlerResult {
    Err(ApiError::MethodNotAllowed)
}

/// Rejects a method with 405 and an empty body.
pub(crate) async fn silent_wrong_method(_: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(Response::empty(StatusCode::METHOD_NOT_ALLOWED))
}

/// Profiles and host data require debug mode, which cannot be enabled.
pub(crate) async fn profiling(_: &Arc<App>, _: &Request) -> HandlerResult {
    Ok(Response::text(StatusCode::FORBIDDEN, "Permission denied"))
}

fn indexed(app: &App, response: Response, index: u64) -> Response {
    blocking::indexed(app, response, index, false)
}

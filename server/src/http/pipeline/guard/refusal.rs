//! The answer to a refused request: 403 `Permission denied`, except where Nomad's clients have seen something else.

use api::jobs::RegisterRequest;
use http::StatusCode;
use runtime::trace::MonitorError;

use crate::http::HttpApp;
use crate::http::handlers::{client, events};
use crate::http::routes::{Route, Verb};
use app::access::Denial;
use app::admission::require_job;
use app::error::ApiError;
use app::message::{Request, Response};

pub(crate) fn log_refusal(request: &Request, denial: Denial) {
    let (method, path) = (request.method.as_str(), &request.path);
    // A path under /v1/acl/token holds a secret if its user mistook that for the accessor id.
    let path = if path.starts_with("/v1/acl/token/") { "/v1/acl/token/…" } else { path };
    match denial {
        Denial::Forbidden => tracing::info!(
            method,
            path,
            accessor = request.caller.accessor_id(),
            name = request.caller.name(),
            "permission denied"
        ),
        Denial::Behind => {}
        _ => tracing::warn!(method, path, reason = %denial, "refused a token"),
    }
}

pub(super) fn answer(
    app: &HttpApp,
    request: &Request,
    route: &Route,
    denial: Denial,
) -> Result<Response, ApiError> {
    log_refusal(request, denial);
    check_input(request, route)?;
    let denied = ApiError::from(denial).into_response();
    match (route.row.path, denial) {
        (_, Denial::CutOff) => Ok(denied),
        (_, Denial::Behind) => Err(denial.into()),
        ("/v1/acl/token/self", Denial::Invalid(why)) => Err(ApiError::Server(why.to_owned())),
        ("/v1/agent/self" | "/v1/jobs/parse", Denial::Invalid(why)) => {
            Err(ApiError::Server(format!("ACL token not found or invalid workload identity: {why}")))
        }
        ("/v1/agent/servers", _) if app.options.local_agent.is_none() => {
            Err(ApiError::Unsupported("Invalid method"))
        }
        ("/v1/allocation/:alloc", Denial::Forbidden) => {
            Err(ApiError::Server(format!("Unknown allocation {:?}", route.args.last())))
        }
        ("/v1/client/fs/logs/:alloc", Denial::Unknown(_)) => {
            Ok(Response { status: StatusCode::INTERNAL_SERVER_ERROR, ..denied })
        }
        ("/v1/var/*variable", _) if route.row.changes() => Ok(denied.with_header("x-nomad-index", 0)),
        _ => Ok(client::as_streamed(&request.path, denied)),
    }
}

/// The mistakes that Nomad reports before it looks at the token. None depends on the cluster's state.
fn check_input(request: &Request, route: &Route) -> Result<(), ApiError> {
    let level = request.param("log_level");
    let is_level = || {
        ["", "trace", "debug", "info", "warn", "error"].iter().any(|known| level.eq_ignore_ascii_case(known))
    };
    match (route.row.verb, route.row.path) {
        (Verb::Put, "/v1/jobs") if request.body.len() <= super::ANONYMOUS_BODY_MAX => {
            require_job(api::json::from_slice::<RegisterRequest>(&request.body)?.job).map(drop)
        }
        (_, "/v1/agent/join") if request.param("address").is_empty() => {
            Err(ApiError::BadRequest("missing address to join".into()))
        }
        (_, "/v1/agent/monitor") if !is_level() => {
            Err(ApiError::BadRequest(MonitorError::Level(level.to_owned()).to_string()))
        }
        (_, "/v1/event/stream") => events::checked_topics(request).map(drop),
        _ => Ok(()),
    }
}

//! The answer to a refused request: 403 `Permission denied`, except where Nomad's clients have seen something else.

use api::jobs::RegisterRequest;
use http::StatusCode;
use runtime::trace::MonitorError;
use transport::{cut_for_log, may_log_refusal};

use crate::http::HttpApp;
use crate::http::handlers::{client, events};
use crate::http::routes::{Route, Verb};
use app::access::Rule;
use app::jobs::admission::require_job;
use app::requests::caller::Denial;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Logs an error if it is a refusal.
pub(crate) fn log_refusal(request: &Request, error: &ApiError) {
    let (missing, reason) = match error {
        ApiError::Lacks(right) => (Some(cut_for_log(right)), None),
        ApiError::Forbidden(reason) => (None, Some(cut_for_log(reason))),
        _ => return,
    };
    let (method, path, caller) =
        (cut_for_log(request.method.as_str()), logged_path(request), &request.caller);
    if caller.identity.has_no_token() && !may_log_refusal() {
        return;
    }
    tracing::info!(
        method,
        path,
        accessor = caller.accessor_id(),
        name = caller.name(),
        missing,
        reason,
        "permission denied"
    );
}

/// Logs why a rule has turned a request away, and returns the error for its caller.
pub(crate) fn denied(
    app: &HttpApp,
    request: &Request,
    rule: &Rule,
    subject: &str,
    denial: Denial,
) -> ApiError {
    match denial {
        Denial::Forbidden => {
            let error = ApiError::Lacks(rule.missing(&app.state(), request, subject));
            log_refusal(request, &error);
            return error;
        }
        Denial::Behind => {}
        _ if !may_log_refusal() => {}
        _ => {
            tracing::warn!(method = cut_for_log(request.method.as_str()), path = logged_path(request), reason = %denial, "refused a token")
        }
    }
    denial.into()
}

/// Logs the refusal of an object that exists, and of which the caller is told that it does not.
pub(crate) fn log_hidden(app: &HttpApp, request: &Request, rule: &Rule, subject: &str) {
    let state = app.state();
    let exists = subject.parse().is_ok_and(|id| state.alloc(id).is_some())
        || subject.parse().is_ok_and(|id| state.eval(id).is_some())
        || subject.parse().is_ok_and(|id| state.deployment(id).is_some());
    if exists {
        denied(app, request, rule, subject, Denial::Forbidden);
    }
}

/// A path under `/v1/acl/token` holds a secret if its user mistook that for the accessor id.
fn logged_path(request: &Request) -> &str {
    if request.path.starts_with("/v1/acl/token/") { "/v1/acl/token/…" } else { cut_for_log(&request.path) }
}

pub(super) fn answer(
    app: &HttpApp,
    request: &Request,
    route: &Route,
    denial: Denial,
) -> Result<Response, ApiError> {
    let denied = denied(app, request, &route.row.rule, route.args.last(), denial).into_response();
    check_input(request, route)?;
    match (route.row.path, denial) {
        (_, Denial::CutOff) => Ok(denied),
        (_, Denial::Behind) => Err(denial.into()),
        ("/v1/acl/token/self", Denial::Invalid(why)) => Err(ApiError::Refused(why.to_owned())),
        ("/v1/agent/self" | "/v1/jobs/parse", Denial::Invalid(why)) => {
            Err(ApiError::Refused(format!("ACL token not found or invalid workload identity: {why}")))
        }
        ("/v1/agent/servers", _) if app.options.local_agent.is_none() => {
            Err(ApiError::Unsupported("Invalid method"))
        }
        ("/v1/allocation/:alloc", Denial::Forbidden) => {
            Err(ApiError::Refused(format!("Unknown allocation {:?}", route.args.last())))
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
        (Verb::Put, "/v1/jobs") if super::strangers::is_small(request) => {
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

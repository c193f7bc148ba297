//! With ACLs on, a client agent decides nothing. It sends its own routes to a server too, which checks the token and
//! asks the agent over its session.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode};

use super::{ProxyState, from_server, names_no_agent};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// How long an agent without a session tries to learn whether its servers have turned ACLs on.
const PROBE_LIMIT: Duration = Duration::from_secs(1);

/// An agent that has not heard from a server assumes that they are on.
pub(super) async fn acls_enabled(state: &ProxyState) -> bool {
    if let Some(known) = state.proxy.acls_enabled() {
        return known;
    }
    let probe = Request::new(Method::GET, "/v1/acl/auth-methods?stale", HeaderMap::new(), Bytes::new(), 0);
    let answer = tokio::time::timeout(PROBE_LIMIT, from_server(state, &probe)).await;
    match answer {
        Ok(Ok(answer)) => answer.status != StatusCode::BAD_REQUEST,
        _ => !state.proxy.has_heard_from_a_server(),
    }
}

/// A server's answer, or `None` if the agent may go on as it does with ACLs off.
pub(super) async fn answer(state: &ProxyState, request: &Request) -> Result<Option<Response>, ApiError> {
    let is_self = request.path == "/v1/agent/self";
    let is_own = is_self || request.path.starts_with("/v1/client/") || request.path == "/v1/agent/monitor";
    // Its body may name another node, and it needs a server anyway.
    let is_renewal = request.path == "/v1/client/identity/renew";
    if !is_own || !(is_renewal || acls_enabled(state).await) {
        return Ok(None);
    }
    let mut request = request.clone();
    if names_no_agent(&request) {
        let node = state
            .proxy
            .own_node()
            .ok_or_else(|| ApiError::Internal("the client agent has not started yet".into()))?;
        request.query = format!("node_id={node}&{}", request.query);
    }
    let answer = from_server(state, &request).await?;
    // A caller who may read the server's configuration may read this agent's.
    Ok(Some(answer).filter(|answer| !is_self || answer.status != StatusCode::OK))
}

/// For a request that only this agent can answer: a server's refusal, if the caller may not use `target` there.
/// `target` needs the same right, and changes nothing.
pub(super) async fn refusal(
    state: &ProxyState,
    request: &Request,
    target: &str,
) -> Result<Option<Response>, ApiError> {
    if !acls_enabled(state).await {
        return Ok(None);
    }
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let mut probe = request.clone();
    (probe.path, probe.query) = (path.to_owned(), query.to_owned());
    Ok(Some(from_server(state, &probe).await?).filter(|answer| answer.status != StatusCode::OK))
}

//! Dispatches a request: finds its route, then calls the handler or forwards to the leader or to another region.

use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use tokio::time::Instant;

use super::{budget, destination, guard};
use crate::http::HttpApp;
use crate::http::routes::{Access, Route};
use app::requests::caller::Caller;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// How long a request is held while there is no leader.
pub(crate) const NO_LEADER_LIMIT: Duration = Duration::from_secs(5);
/// How long to wait before looking for a leader again.
const RETRY: Duration = Duration::from_millis(25);

/// Answers a request locally or by forwarding it.
pub(crate) async fn dispatch(app: &Arc<HttpApp>, mut request: Request) -> Result<Response, ApiError> {
    if let Some(target) = redirect_target(&request) {
        let response = Response::empty(StatusCode::TEMPORARY_REDIRECT).with_header("location", target);
        return Ok(response);
    }
    let find = if app.acls_enabled() { Route::with_acls } else { Route::without_acls };
    let route = find(&request.method, &request.path)?;
    request.budget = route.row.may_be_put_off().then(|| app.answer_memory.clone());
    let response = answer(app, &mut request, &route).await?;
    if request.budget.is_none() || !budget::is_uncounted(&response) {
        return Ok(response);
    }
    budget::count(&Box::pin(budget::account_of(app, &request)).await, request.origin, response)
}

async fn answer(app: &Arc<HttpApp>, request: &mut Request, route: &Route) -> Result<Response, ApiError> {
    // The other region authorizes the request, because it may not know this one's tokens.
    if let Some(other_region) = destination::of(app, request, route).await? {
        return Box::pin(other_region.ask(app, request, route)).await;
    }
    let answered = if app.acls_enabled() {
        Box::pin(guard::answer(app, request, route)).await
    } else {
        request.caller = Caller::UNCHECKED;
        run(app, request, route).await
    };
    match answered {
        // This server is too far behind to answer.
        Err(ApiError::NotLeader) if request.hops == 0 && !is_about_this_agent(app, request, route) => {
            Box::pin(app.requests().forward_to_leader(request)).await
        }
        answered => answered,
    }
}

fn is_about_this_agent(app: &HttpApp, request: &Request, route: &Route) -> bool {
    match route.row.access {
        Access::Any | Access::Read | Access::Write => false,
        // Without an allocation or a node, it means the client agent in this process.
        Access::Session => {
            let names_node = route.row.path.contains(":alloc") || !request.param("node_id").is_empty();
            !names_node && app.options.local_agent.is_some()
        }
        Access::Local => true,
    }
}

/// Answers a request that its caller may make.
pub(super) async fn run(app: &Arc<HttpApp>, request: &Request, route: &Route) -> Result<Response, ApiError> {
    match route.row.access {
        Access::Write => write(app, request, route).await,
        Access::Any | Access::Read | Access::Local | Access::Session => route.answer(app, request).await,
    }
}

/// The redirect target, if any: `/` goes to the web UI, and repeated slashes are collapsed.
fn redirect_target(request: &Request) -> Option<String> {
    let clean = match request.path.as_str() {
        "/" | "/ui" => "/ui/".to_owned(),
        path if path.contains("//") => {
            let mut clean = path.to_owned();
            while clean.contains("//") {
                clean = clean.replace("//", "/");
            }
            clean
        }
        _ => return None,
    };
    Some(if request.query.is_empty() { clean } else { format!("{clean}?{}", request.query) })
}

/// Runs a write on the leader, waiting for a while if there is none. It retries in a loop, not by recursion, because a
/// server that has just lost leadership may briefly still report itself as leader.
async fn write(app: &Arc<HttpApp>, request: &Request, route: &Route) -> Result<Response, ApiError> {
    let deadline = Instant::now() + NO_LEADER_LIMIT;
    loop {
        let answered = match app.leads() {
            true => route.answer(app, request).await,
            // The forwarding server retries.
            false if request.hops > 0 => return Err(ApiError::NotLeader),
            false => Box::pin(app.requests().forward_to_leader(request)).await,
        };
        match answered {
            // The request had no effect, so a retry is safe.
            Err(ApiError::NotLeader) if request.hops == 0 && Instant::now() < deadline => {}
            Err(ApiError::NotLeader) if request.hops == 0 => return Err(ApiError::NoLeader),
            decided => return decided,
        }
        let mut leadership = app.leadership.clone();
        // Retry when leadership changes or after a short delay.
        let _ = tokio::time::timeout(RETRY, leadership.changed()).await;
    }
}

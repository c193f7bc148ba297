//! Handlers for `/v1/client`, which are routed to a client agent over its session.
//!
//! An invalid request is rejected here, before its allocation or node is looked up.

use std::sync::Arc;

use api::client::{AllocRestartRequest, AllocSignalRequest, NodeMetaApplyRequest};
use api::json::JsonError;
use api::query::percent_encode;
use http::StatusCode;
use model::NodeId;
use model::id::AllocId;
use model::shell::drover;
use proto::fs_request::{FsRequest, error_status};
use serde::Serialize;

use crate::http::HttpApp;
use crate::http::pipeline::{budget, destination, guard};
use crate::http::{blocking, lookup};
use app::access::{Permit, Rule, Verdict};
use app::nodes::exec_stream::ExecStream;
use app::nodes::route_to_agent::ask_agent;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// `/v1/client/fs/…`
pub(crate) async fn fs(
    app: &Arc<HttpApp>,
    request: &Request,
    what: &str,
    id: &str,
) -> Result<Response, ApiError> {
    let answered = match FsRequest::read(what, id, |name| request.param(name)) {
        Ok(_) => match of_alloc(app, request, id).await {
            Err(ApiError::NotLeader) => return Err(ApiError::NotLeader),
            answered => answered.unwrap_or_else(ApiError::into_response),
        },
        Err(error) => {
            let status = StatusCode::from_u16(error.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
            Response::text(status, error.text)
        }
    };
    Ok(with_status_of(what, answered))
}

fn with_status_of(what: &str, answered: Response) -> Response {
    let status = StatusCode::from_u16(error_status(what, answered.status.as_u16()));
    Response { status: status.unwrap_or(answered.status), ..answered }
}

/// Gives a local agent's response the status that Nomad sends: errors of `cat` and `readat` have status 200.
pub(crate) fn as_streamed(path: &str, answered: Response) -> Response {
    let what = path.strip_prefix("/v1/client/fs/").and_then(|rest| rest.split('/').next());
    with_status_of(what.unwrap_or_default(), answered)
}

/// `/v1/client/fs/logs/:alloc`, a separate route because it requires a different capability.
pub(crate) async fn logs(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    fs(app, request, "logs", id).await
}

/// `/v1/client/fs/…` without an allocation.
pub(crate) async fn fs_without_alloc(
    app: &Arc<HttpApp>,
    request: &Request,
    what: &str,
) -> Result<Response, ApiError> {
    fs(app, request, what, "").await
}

/// The node that an allocation is on, terminal ones included: their files stay for a while.
async fn node_of(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<NodeId, ApiError> {
    let alloc = AllocId(lookup::id(id, "alloc")?);
    if let Some(alloc) = app.state().alloc(alloc).filter(|alloc| request.allows(&alloc.namespace)) {
        return Ok(alloc.node_id);
    }
    // This server may lag behind the one that gave the caller the id.
    blocking::barrier(app).await?;
    let unknown = || ApiError::NotFound(format!("Unknown allocation {id:?}"));
    Ok(app.state().alloc(alloc).filter(|alloc| request.allows(&alloc.namespace)).ok_or_else(unknown)?.node_id)
}

/// Routes a request to the agent of an allocation's node.
pub(crate) async fn of_alloc(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let node = node_of(app, request, id).await?;
    ask_agent(app, request, node).await
}

fn decoded<T>(body: Result<T, JsonError>) -> Result<T, ApiError> {
    body.map_err(|error| ApiError::BadRequest(format!("Failed to decode body: {error}")))
}

/// Re-encodes the body with the documented field names, which the agent expects.
fn with_canonical_body<T: Serialize>(request: &Request, body: &T) -> Result<Request, ApiError> {
    let body = serde_json::to_vec(body).map_err(|error| ApiError::Internal(error.to_string()))?;
    Ok(Request { body: body.into(), ..request.clone() })
}

/// `PUT /v1/client/allocation/:alloc/signal`
pub(crate) async fn signal(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: AllocSignalRequest = decoded(api::json::from_slice(&request.body))?;
    of_alloc(app, &with_canonical_body(request, &body)?, id).await
}

/// `PUT /v1/client/allocation/:alloc/restart`; the body may be left out.
pub(crate) async fn restart(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: AllocRestartRequest = match api::json::from_slice(&request.body) {
        Err(JsonError::Empty) => AllocRestartRequest::default(),
        body => decoded(body)?,
    };
    of_alloc(app, &with_canonical_body(request, &body)?, id).await
}

/// Documented allocation paths that are not implemented yet.
pub(crate) async fn not_implemented(_: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    Err(ApiError::NotImplemented(request.path.clone()))
}

/// Unknown paths under an allocation.
pub(crate) async fn no_resource(_: &Arc<HttpApp>, _: &Request) -> Result<Response, ApiError> {
    Err(ApiError::NotFound("resource not found".into()))
}

/// The node that a request names, or that of this process.
fn target_node(app: &HttpApp, named: &str, unknown: fn(String) -> ApiError) -> Result<NodeId, ApiError> {
    if named.is_empty() {
        let local = app.options.local_agent.as_ref().and_then(|agent| agent.node_id());
        let none = || ApiError::BadRequest("No local Node and node_id not provided".into());
        return local.ok_or_else(none);
    }
    let node = NodeId(lookup::id(named, "node")?);
    match app.state().node(node) {
        Some(_) => Ok(node),
        None => Err(unknown(format!("Unknown node {named}"))),
    }
}

/// Routes a request to a node's agent. Adds `node_id`, because a forwarding server would default to its own node.
async fn ask_node(app: &Arc<HttpApp>, request: &Request, node: NodeId) -> Result<Response, ApiError> {
    if request.param("node_id") == node.text() {
        return ask_agent(app, request, node).await;
    }
    let target = format!("{}?node_id={node}&{}", request.path, request.query);
    let (headers, body) = (request.headers.clone(), request.body.clone());
    let named = Request::new(request.method.clone(), &target, headers, body, request.hops);
    ask_agent(app, &named, node).await
}

/// `GET /v1/client/stats`
pub(crate) async fn stats(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let node = target_node(app, request.param("node_id"), ApiError::NotFound)?;
    ask_node(app, request, node).await
}

/// `GET /v1/client/gc`, and reading the metadata of a node.
pub(crate) async fn of_node(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let node = target_node(app, request.param("node_id"), ApiError::Refused)?;
    ask_node(app, request, node).await
}

/// `PUT /v1/client/admit`
pub(crate) async fn admit(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let id = target_node(app, request.param("node_id"), ApiError::Refused)?;
    if let Some(other) = app.state().node(id).and_then(|node| node.copies.first()) {
        return Err(ApiError::Refused(format!(
            "the agent at {} has this node's id too, and may run the same tasks; decide about it first with `{}`",
            other.address,
            drover("node copies").argument(id.short())
        )));
    }
    ask_node(app, request, id).await
}

/// Sends a request of the servers' own to the node that `target` names, as a part of the request `cause`.
pub(super) async fn as_server(
    app: &Arc<HttpApp>,
    cause: &Request,
    method: http::Method,
    target: &str,
    body: Vec<u8>,
) -> Result<Response, ApiError> {
    let headers = app.access().with_server_token(cause.headers.clone()).await?;
    of_node(app, &Request::new(method, target, headers, body.into(), 0)).await
}

/// `POST /v1/client/metadata`
pub(crate) async fn apply_metadata(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: NodeMetaApplyRequest = api::json::from_slice(&request.body)?;
    let named = Some(request.param("node_id")).filter(|id| !id.is_empty()).unwrap_or(&body.node_id);
    let node = target_node(app, named, ApiError::Refused)?;
    ask_node(app, &with_canonical_body(request, &body)?, node).await
}

/// `POST /v1/client/identity/renew`; the body may be left out.
pub(crate) async fn renew_identity(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: api::client::NodeIdentityRenewRequest = match api::json::from_slice(&request.body) {
        Err(JsonError::Empty) => Default::default(),
        body => body?,
    };
    let named = if body.node_id.is_empty() { request.param("node_id") } else { &body.node_id };
    ask_node(app, request, target_node(app, named, ApiError::Refused)?).await
}

/// The allocation id in an exec path.
fn exec_alloc(path: &str) -> Option<&str> {
    path.strip_prefix("/v1/client/allocation/")?.strip_suffix("/exec").filter(|id| !id.contains('/'))
}

/// The job id in an action path.
fn action_job(path: &str) -> Option<&str> {
    path.strip_prefix("/v1/job/")?.strip_suffix("/action").filter(|id| !id.is_empty())
}

/// True for exec and action paths.
pub(crate) fn is_exec_path(path: &str) -> bool {
    let path = api::query::percent_decode(path, false);
    exec_alloc(&path).is_some() || action_job(&path).is_some()
}

/// Validates an exec or action request, and rewrites an action as the exec request that agents understand.
pub(crate) fn parse_exec_request(request: &Request) -> Result<Request, ApiError> {
    let path = api::query::percent_decode(&request.path, false);
    if let Err(invalid) = request.params.flag("tty") {
        return Err(ApiError::Refused(format!("tty value is not a boolean: {}", invalid.why)));
    }
    let Some(job) = action_job(&path) else {
        let words = api::json::from_slice::<Vec<String>>(request.param("command").as_bytes());
        return match words {
            Ok(_) => Ok(request.clone()),
            Err(error) => {
                let why = match error {
                    JsonError::Empty => "unexpected end of JSON input".to_owned(),
                    other => other.to_string(),
                };
                Err(ApiError::Refused(format!("failed to marshal command into json: {why}")))
            }
        };
    };
    // Nomad documents `alloc_id` but reads `allocID`.
    let alloc = [request.param("alloc_id"), request.param("allocID")].into_iter().find(|id| !id.is_empty());
    let missing = |what: &str| ApiError::BadRequest(format!("must provide {what}"));
    let alloc = alloc.ok_or_else(|| missing("a valid alloc id"))?;
    for (name, what) in [("task", "task name"), ("action", "action name")] {
        if request.param(name).is_empty() {
            return Err(missing(what));
        }
    }
    let mut target =
        format!("/v1/client/allocation/{}/exec?job={}", percent_encode(alloc), percent_encode(job));
    for name in ["task", "action", "tty", "ws_handshake", "namespace", "region"] {
        target.push_str(&format!("&{name}={}", percent_encode(request.param(name))));
    }
    let (headers, body) = (request.headers.clone(), request.body.clone());
    Ok(Request::new(request.method.clone(), &target, headers, body, request.hops))
}

/// Rejects an exec or action request that is not a WebSocket upgrade.
pub(crate) async fn without_socket(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.acls_enabled() {
        return Err(ApiError::Refused("websocket connection not found in context".into()));
    }
    parse_exec_request(request)?;
    let why =
        "the client is not using the websocket protocol: 'upgrade' token not found in 'Connection' header";
    let text = format!("Bad Request\nfailed to upgrade connection: websocket: {why}");
    Ok(Response::text(StatusCode::BAD_REQUEST, text))
}

/// Opens an exec stream to the allocation in the path.
pub(crate) async fn open_exec_stream(app: &Arc<HttpApp>, request: &Request) -> Result<ExecStream, ApiError> {
    budget::count_socket(&budget::account_of(app, request).await, request, open_socket(app, request)).await
}

async fn open_socket(app: &Arc<HttpApp>, request: &Request) -> Result<ExecStream, ApiError> {
    if request.path.starts_with(super::ui::sockets::PREFIX) {
        return super::ui::sockets::open(app, request).await;
    }
    if let Some(region) = destination::asked_for(app, request) {
        return app.regions().open_stream_in_region(region, request).await;
    }
    match (open_exec_stream_here(app, request).await, app.servers().known_leader()) {
        (Err(ApiError::NotLeader), Some(leader)) if request.hops == 0 => {
            app::nodes::exec_stream::open_via_server(&app.peers, &leader.rpc_addr, request, 1).await
        }
        (opened, _) => opened,
    }
}

async fn open_exec_stream_here(app: &Arc<HttpApp>, request: &Request) -> Result<ExecStream, ApiError> {
    let path = api::query::percent_decode(&request.path, false);
    let id = exec_alloc(&path).ok_or_else(|| ApiError::NotFound("resource not found".into()))?;
    let request = &mut request.clone();
    let verdict = app.access().authorize(request, &Rule::Exec, id).await;
    if verdict.map_err(|denial| guard::denied(app, request, &Rule::Exec, id, denial))? == Verdict::Hidden {
        guard::log_hidden(app, request, &Rule::Exec, id);
        return Err(ApiError::NotFound(format!("Unknown allocation {id:?}")));
    }
    let node = node_of(app, request, id).await?;
    let job = request.param("job");
    if !job.is_empty() {
        let alloc = id.parse().ok().and_then(|id| app.state().alloc(id).cloned());
        if alloc.is_none_or(|alloc| alloc.job_id != job) {
            return Err(ApiError::NotFound(format!("Unknown allocation {id:?}")));
        }
    }
    let stream = app.nodes().open_exec_stream(request, node).await?;
    let permit =
        Permit { app: app.shared(), request: request.clone(), rule: &Rule::Exec, subject: id.to_owned() };
    Ok(if app.acls_enabled() { guard::until_ended(permit, stream) } else { stream })
}

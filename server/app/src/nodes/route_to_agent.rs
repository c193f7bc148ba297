//! Routes a request to a node's agent, over a local session or through the server that holds the session.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use http::{HeaderMap, Method, StatusCode};
use model::{ErrorCode, NodeId, NodeStatus};
use raft::Member;

use super::sessions::AgentRequest;
use crate::App;
use crate::requests::error::ApiError;
use crate::requests::forward::{ForwardResult, HOPS_MAX};
use crate::requests::message::{Body, Request, Response};

/// How long a session may take to open after its node has registered.
const OPENING: Duration = Duration::from_secs(3);

/// How a server reaches a node's agent.
pub(crate) enum Route {
    /// It holds the agent's session.
    Here,
    Through(Member),
}

pub async fn ask_agent(app: &Arc<App>, request: &Request, node: NodeId) -> Result<Response, ApiError> {
    match route(app, node, request.hops).await.ok_or_else(|| no_path(node))? {
        Route::Here => ask_here(app, request, node).await,
        Route::Through(next) => match app.requests().forward_to(&next, request).await? {
            ForwardResult::Answer(response) => Ok(response),
            ForwardResult::NoEffect => Err(no_path(node)),
        },
    }
}

/// Sends a request of this server's own.
pub(crate) async fn ask_agent_as_server(
    app: &Arc<App>,
    node: NodeId,
    method: Method,
    target: &str,
    body: Bytes,
) -> Result<Response, ApiError> {
    let headers = app.access().with_server_token(HeaderMap::new()).await?;
    ask_agent(app, &Request::new(method, target, headers, body, 0), node).await
}

/// The way for a request that servers have passed on `hops` times. `None` if there is none.
pub(crate) async fn route(app: &App, node: NodeId, hops: u32) -> Option<Route> {
    await_new_session(app, node).await;
    if app.sessions.holds(node) { Some(Route::Here) } else { next_hop(app, node, hops).map(Route::Through) }
}

/// The next server on the way to a node's agent. A follower forwards to the leader, and the leader to the server that
/// holds the session.
fn next_hop(app: &App, node: NodeId, hops: u32) -> Option<Member> {
    let to = match app.leads() {
        _ if hops >= HOPS_MAX => None,
        true => app.leader.liveness.holder(node),
        false => app.leadership.borrow().leader.as_ref().map(|leader| leader.id),
    };
    let members = app.raft.members();
    members.into_iter().find(|member| Some(member.id) == to && member.id != app.raft.server_id())
}

/// No server can reach the node's agent.
pub(crate) fn no_path(node: NodeId) -> ApiError {
    ApiError::NotFound(format!("No path to node {node}: its agent has no session with any server"))
        .with_code(ErrorCode::NoPathToNode)
}

/// A node is listed as ready a moment before its session is open and the leader has heard of it.
async fn await_new_session(app: &App, node: NodeId) {
    let is_new = |node: &Arc<model::Node>| {
        let seconds = (app.clock.now_ns() / 1_000_000_000).abs_diff(node.status_updated_at);
        node.status == NodeStatus::Ready && seconds <= OPENING.as_secs()
    };
    let deadline = tokio::time::Instant::now() + OPENING;
    while !app.sessions.holds(node)
        && next_hop(app, node, 0).is_none()
        && app.state().node(node).is_some_and(is_new)
        && tokio::time::Instant::now() < deadline
    {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn ask_here(app: &Arc<App>, request: &Request, node: NodeId) -> Result<Response, ApiError> {
    let gone = || ApiError::Internal("the agent's session ended".into());
    let (head_sender, head) = tokio::sync::oneshot::channel();
    let (body_sender, body) = tokio::sync::mpsc::channel::<io::Result<Bytes>>(1);
    let (app, method, target, payload) =
        (app.clone(), request.method.to_string(), request.target(), request.body.clone());
    runtime::task::spawn(async move {
        let agent_request =
            AgentRequest { method: &method, target: &target, body: payload, conversation: false };
        let Some(mut answer) = app.sessions.ask(node, agent_request).await else {
            return;
        };
        let Some(first) = answer.frames.recv().await else {
            return;
        };
        let mut end = first.end;
        let body = first.body.clone();
        if head_sender.send(first).is_err() || (!body.is_empty() && body_sender.send(Ok(body)).await.is_err())
        {
            return;
        }
        while !end {
            let frame = tokio::select! {
                // The reader disconnected. Dropping `answer` cancels the request on the agent.
                () = body_sender.closed() => return,
                frame = answer.frames.recv() => frame,
            };
            let Some(frame) = frame else {
                let lost = io::Error::new(io::ErrorKind::UnexpectedEof, "the agent's session ended");
                let _ = body_sender.send(Err(lost)).await;
                return;
            };
            end = frame.end;
            if !frame.body.is_empty() && body_sender.send(Ok(frame.body)).await.is_err() {
                return;
            }
        }
    });
    let head = head.await.map_err(|_| gone())?;
    let status = u16::try_from(head.status).ok().and_then(|code| StatusCode::from_u16(code).ok());
    let mut response = Response::typed(status.ok_or_else(gone)?, &head.content_type, Bytes::new());
    response.body = match head.end {
        true => Body::Full(head.body),
        false => Body::Stream(tokio_stream::wrappers::ReceiverStream::new(body).boxed()),
    };
    if response.status == StatusCode::TOO_MANY_REQUESTS {
        response = response.with_header("retry-after", 2);
    }
    response.buffered = crate::requests::answer_memory::RELAYED;
    Ok(response)
}

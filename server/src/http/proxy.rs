//! The HTTP API of a client-only agent: it answers its own paths and forwards the rest to a server.

mod accounts;
mod guarded;
mod identify;
pub(crate) mod metrics;

use std::sync::Arc;

use axum::extract::Request as AxumRequest;
use axum::response::Response as AxumResponse;
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use http::StatusCode;
use runtime::Metrics;
use runtime::metrics::Audience;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::handlers::agent_actions::reload_this_agent;
use super::handlers::client;
use super::handlers::socket;
use super::pipeline::budget;
use super::pipeline::catch_panic;
use super::pipeline::cross_site;
use super::pipeline::entry::Entry;
use super::pipeline::listener::accept;
use super::pipeline::read;
use super::serve::outgoing;
use app::nodes::exec_stream::{ExecStream, open_via_server};
use app::requests::answer_memory::{Account, AnswerMemory, RELAYED};
use app::requests::error::ApiError;
use app::requests::forward::forward_to_any;
use app::requests::message::{Body, Origin, Request, Response};
use app::requests::peers::Peers;

/// Messages of an exec stream buffered in each direction.
const MESSAGES_MAX: usize = 16;
/// Paths that the agent answers itself.
const OWN: [&str; 3] = ["/v1/client/", "/v1/agent/self", "/v1/agent/health"];

/// A response from the local agent.
pub struct Proxied {
    pub status: u16,
    pub content_type: String,
    pub body: BoxStream<'static, std::io::Result<Bytes>>,
}

/// The agent behind the HTTP listener of a process without a server.
pub trait Proxy: Send + Sync + 'static {
    /// Answers a path below `/v1/client`, and the agent's own `/v1/agent` paths.
    fn own(self: Arc<Self>, method: String, target: String, body: Bytes) -> BoxFuture<'static, Proxied>;
    /// Answers `/v1/metrics` with the series that the audience sees.
    fn metrics(&self, method: &str, query: &str, audience: &Audience) -> Proxied;
    /// Whether every caller gets all metrics, also with ACLs.
    fn has_public_job_metrics(&self) -> bool;
    /// Opens an exec stream at a path under `/v1/client`. Each part of the response body is one message.
    fn open_stream(
        self: Arc<Self>,
        target: String,
        input: mpsc::Receiver<Bytes>,
    ) -> BoxFuture<'static, Proxied>;
    /// Whether tokens must be checked; `None` if they need not when the agent last had a session, and it has none now.
    fn acls_enabled(&self) -> Option<bool>;
    /// True once the client agent has had a session with a server.
    fn has_heard_from_a_server(&self) -> bool;
    /// `None` until the agent has started.
    fn own_node(&self) -> Option<model::NodeId>;
    /// RPC addresses of servers, best first.
    fn servers(&self) -> Vec<String>;
    /// Whether this agent passes requests for the web interface on to a server.
    fn offers_ui(&self) -> bool;
}

/// Serves HTTP for a process without a server, until `cancel`.
pub fn serve_client_only(
    proxy: Arc<dyn Proxy>,
    listener: TcpListener,
    options: crate::HttpOptions,
    budget: Arc<AnswerMemory>,
    cancel: CancellationToken,
) -> BoxFuture<'static, ()> {
    let state = ProxyState {
        proxy,
        peers: Arc::new(Peers::new(options.transport.clone())),
        options: options.clone(),
        budget,
    };
    let respond = move |origin, request| answer(state.clone(), origin, request).boxed();
    accept(Arc::new(respond), listener, options, cancel).boxed()
}

#[derive(Clone)]
struct ProxyState {
    proxy: Arc<dyn Proxy>,
    peers: Arc<Peers>,
    options: crate::HttpOptions,
    budget: Arc<AnswerMemory>,
}

async fn answer(state: ProxyState, origin: Origin, request: AxumRequest) -> AxumResponse {
    if let Err(off) = super::handlers::ui::require_enabled(
        state.proxy.offers_ui() || !super::handlers::ui::owns(request.uri().path()),
    ) {
        return outgoing(off.into_response());
    }
    if socket::wanted(&request) {
        let begin = move |request| async move {
            let entry = Entry::admit(&state, &request, origin).await?;
            let account = accounts::of_caller(&state, &request);
            entry
                .finish_exec(budget::count_socket(&account, &request, open_stream(state, &request)).await)
                .await
        };
        return socket::answer(request, begin).await;
    }
    let (target, span) = (request.uri().path().to_owned(), super::serve::span_of(&request));
    let handle =
        |request| catch_panic::catch_panic(Metrics::global(), &target, ask_within_budget(&state, request));
    let answered = read::and_answer(&state, origin, request, &std::env::temp_dir(), handle)
        .instrument(span.clone())
        .await;
    let mut answer = outgoing(answered.unwrap_or_else(ApiError::into_response));
    runtime::trace::responded(&span, answer.status().as_u16());
    if cross_site::is_task_output(&target) {
        cross_site::sandbox(answer.headers_mut());
    }
    answer
}

async fn ask_within_budget(state: &ProxyState, request: Request) -> Result<Response, ApiError> {
    let account = accounts::of_route(state, &request);
    budget::count(&account, request.origin, ask(state, request).await?)
}

async fn ask(state: &ProxyState, request: Request) -> Result<Response, ApiError> {
    if let Some(answer) = guarded::answer(state, &request).await? {
        return Ok(answer);
    }
    match request.path.as_str() {
        "/v1/agent/self" => with_whole_config(own(state, request).await).await,
        "/v1/agent/monitor" if names_no_agent(&request) => Ok(own(state, request).await),
        "/v1/agent/monitor/export" if names_no_agent(&request) => {
            Err(super::handlers::monitor::NO_EXPORT_OF_CLIENTS)
        }
        "/v1/agent/reload" if matches!(request.method, http::Method::PUT | http::Method::POST) => {
            match guarded::refusal(state, &request, "/v1/agent/reload?check_token=true").await? {
                Some(refusal) => Ok(refusal),
                None => reload_this_agent(&state.options, &request).await,
            }
        }
        "/v1/agent/servers" if request.method == http::Method::GET => {
            let refusal = guarded::refusal(state, &request, "/v1/agent/self").await?;
            Ok(refusal.unwrap_or_else(|| request.respond(&state.proxy.servers())))
        }
        "/v1/metrics" if !request.params.flag("list_namespaces")? => {
            let audience = metrics::audience(state, &request).await;
            Ok(response_of(state.proxy.metrics(request.method.as_str(), &request.query, &audience)).await)
        }
        // If forwarded, this would change the workers of an arbitrary server.
        "/v1/agent/schedulers/config" if request.method != http::Method::GET => {
            Err(ApiError::BadRequest("Server only endpoint".into()))
        }
        path if OWN.iter().any(|prefix| path.starts_with(prefix)) => {
            let answer = own(state, request.clone()).await;
            let answer = match answer.status {
                // The allocation may be on another node, which a server can reach.
                StatusCode::NOT_FOUND => from_server(state, &request).await.unwrap_or(answer),
                _ => answer,
            };
            Ok(client::as_streamed(&request.path, answer))
        }
        _ => from_server(state, &request).await,
    }
}

fn names_no_agent(request: &Request) -> bool {
    request.param("node_id").is_empty() && request.param("server_id").is_empty()
}

/// Completes the configuration in an `/v1/agent/self` response, so that it has the same keys as a server's.
async fn with_whole_config(answer: Response) -> Result<Response, ApiError> {
    if answer.status != StatusCode::OK {
        return Ok(answer);
    }
    let text = answer.body.whole().await?;
    let mut own: serde_json::Value = api::json::from_slice(&text)?;
    api::agent::complete_config(&mut own["config"], runtime::COMPAT_VERSION);
    Ok(Account::UNCOUNTED.respond(&own, text.starts_with(b"{\n")))
}

/// Opens an exec stream to a local task, or through a server if the allocation is on another node.
async fn open_stream(state: ProxyState, request: &Request) -> Result<ExecStream, ApiError> {
    if guarded::acls_enabled(&state).await {
        return open_stream_via_server(&state, request).await;
    }
    let (input, incoming) = mpsc::channel(MESSAGES_MAX);
    let mut here = state.proxy.clone().open_stream(request.target(), incoming).await;
    if here.status != StatusCode::NOT_FOUND.as_u16() {
        let (sender, output) = mpsc::channel(MESSAGES_MAX);
        runtime::task::spawn(async move {
            while let Some(Ok(message)) = here.body.next().await {
                if sender.send(message).await.is_err() {
                    return;
                }
            }
        });
        return Ok(ExecStream { status: here.status, input, output });
    }
    open_stream_via_server(&state, request).await
}

async fn open_stream_via_server(state: &ProxyState, request: &Request) -> Result<ExecStream, ApiError> {
    let mut last = ApiError::NoLeader;
    for server in state.proxy.servers() {
        match open_via_server(&state.peers, &server, request, 0).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last = error,
        }
    }
    Err(last)
}

async fn own(state: &ProxyState, request: Request) -> Response {
    response_of(state.proxy.clone().own(request.method.to_string(), request.target(), request.body).await)
        .await
}

async fn response_of(proxied: Proxied) -> Response {
    let status = StatusCode::from_u16(proxied.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = Response::typed(status, &proxied.content_type, Bytes::new());
    // A body that exists already must not count as a stream, or a health check could be refused.
    let is_whole = proxied.body.size_hint().1.is_some_and(|pieces| pieces <= 1);
    response.body = Body::Stream(proxied.body);
    if !is_whole {
        return Response { buffered: RELAYED, ..response };
    }
    match response.body.whole().await {
        Ok(bytes) => Response { body: Body::Full(bytes), ..response },
        Err(error) => error.into_response(),
    }
}

async fn from_server(state: &ProxyState, request: &Request) -> Result<Response, ApiError> {
    forward_to_any(&state.peers, &state.proxy.servers(), request).await
}

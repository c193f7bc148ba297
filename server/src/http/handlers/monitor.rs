//! Handlers that stream an agent's log or export its log file.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use api::client::Frame;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use http::StatusCode;
use runtime::trace::{Monitor, MonitorError};

use super::client;
use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::forward::{ForwardResult, HOPS_MAX};
use app::requests::message::{Body, Request, Response};

/// Idle time after which a stream sends a heartbeat frame.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// The error for a request to export a client agent's log file.
pub(crate) const NO_EXPORT_OF_CLIENTS: ApiError = ApiError::Unsupported(
    "only servers export their log file: follow a client agent's log with `monitor -node-id`",
);

pub(crate) async fn stream(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let text = |name| request.params.get(name).unwrap_or_default();
    let level = if text("log_level").is_empty() { "INFO" } else { text("log_level") };
    let json = flag(request, "log_json", "Unknown option for log json")?;
    let plain = flag(request, "plain", "Unknown option for plain")?;
    if names_other_node(app, request)? {
        return client::of_node(app, request).await;
    }
    if let Some(answer) = from_other_server(app, request).await? {
        return Ok(answer);
    }
    let monitor = Monitor::watch(level, json).map_err(|error| match error {
        MonitorError::Level(_) => ApiError::BadRequest(error.to_string()),
        MonitorError::Many => ApiError::Throttled { text: error.to_string(), retry_after_seconds: 1 },
    })?;
    Ok(streamed(plain, if plain { lines(monitor).boxed() } else { frames(monitor).boxed() }))
}

/// Returns the current contents of a server's `log_file`.
pub(crate) async fn export(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let bad = |text: &str| Err(ApiError::BadRequest(text.to_owned()));
    let plain = flag(request, "plain", "Unknown option for plain")?;
    match (flag(request, "on_disk", "Unknown value for on-disk")?, request.param("service_name")) {
        (true, "") => {}
        (false, "") => return bad("Either -service-name or -on-disk must be set"),
        _ => {
            return Err(ApiError::Unsupported(
                "Drover does not read the journal: use journalctl, or -on-disk alone",
            ));
        }
    }
    if names_other_node(app, request)? {
        return Err(NO_EXPORT_OF_CLIENTS);
    }
    if let Some(answer) = from_other_server(app, request).await? {
        return Ok(answer);
    }
    let Some(path) = app.options.config_json["LogFile"].as_str().filter(|path| !path.is_empty()) else {
        return bad("No nomad log file defined");
    };
    let is_directory = tokio::fs::metadata(path).await.is_ok_and(|found| found.is_dir());
    let path = if is_directory { format!("{path}/nomad.log") } else { path.to_owned() };
    let file = tokio::fs::File::open(&path).await;
    let file =
        file.map_err(|error| ApiError::Internal(format!("cannot read the log file {path}: {error}")))?;
    let framed = |piece: io::Result<Bytes>| {
        let frame = Frame { data: Some(STANDARD.encode(piece?)), ..Frame::default() };
        Ok(serde_json::to_vec(&frame)?.into())
    };
    let pieces = tokio_util::io::ReaderStream::new(file);
    Ok(streamed(plain, if plain { pieces.boxed() } else { pieces.map(framed).boxed() }))
}

fn streamed(plain: bool, body: BoxStream<'static, io::Result<Bytes>>) -> Response {
    let content_type = if plain { "text/plain" } else { "application/json" };
    Response { body: Body::Stream(body), ..Response::typed(StatusCode::OK, content_type, Bytes::new()) }
}

/// True when the request names a node that is not in this process.
fn names_other_node(app: &HttpApp, request: &Request) -> Result<bool, ApiError> {
    let node = request.param("node_id");
    if !node.is_empty() && !request.param("server_id").is_empty() {
        return Err(ApiError::BadRequest("Cannot target node and server simultaneously".into()));
    }
    let own = app.options.local_agent.as_ref().and_then(|agent| agent.node_id());
    Ok(!node.is_empty() && own.is_none_or(|own| own.text() != node))
}

/// Forwards the request if it names another server.
async fn from_other_server(app: &Arc<HttpApp>, request: &Request) -> Result<Option<Response>, ApiError> {
    let other = other_server(app, request.param("server_id"))?;
    let Some(member) = other.filter(|_| request.hops < HOPS_MAX) else { return Ok(None) };
    match app.requests().forward_to(&member, request).await? {
        ForwardResult::Answer(response) => Ok(Some(response)),
        ForwardResult::NoEffect => Err(ApiError::Internal(format!("server {} was not reached", member.name))),
    }
}

/// Resolves `server_id` to a member. `None` if it is this server.
fn other_server(app: &HttpApp, asked: &str) -> Result<Option<raft::Member>, ApiError> {
    let members = app.raft.members();
    let leader = app.leadership.borrow().leader.as_ref().map(|leader| leader.id);
    let named = |member: &&raft::Member| {
        let full = format!("{}.{}", member.name, member.region);
        member.name == asked || full == asked || member.id.to_string() == asked
    };
    let found = match asked {
        "" => return Ok(None),
        "leader" => members.iter().find(|member| Some(member.id) == leader),
        _ => members.iter().find(named),
    };
    let found = found.ok_or_else(|| ApiError::BadRequest(format!("unknown Nomad server {asked}")))?;
    Ok((found.id != app.raft.server_id()).then(|| found.clone()))
}

fn flag(request: &Request, name: &str, fault: &str) -> Result<bool, ApiError> {
    match request.params.get(name).unwrap_or_default() {
        "" => Ok(false),
        text => {
            gotext::strconv::parse_bool(text).map_err(|why| ApiError::BadRequest(format!("{fault}: {why}")))
        }
    }
}

fn lines(monitor: Monitor) -> impl futures::Stream<Item = io::Result<Bytes>> {
    futures::stream::unfold(monitor, |mut monitor| async move {
        let line = monitor.next().await?;
        Some((Ok(line.into()), monitor))
    })
}

/// Wraps log lines in the frames used for file streams. An empty frame is a heartbeat.
fn frames(monitor: Monitor) -> impl futures::Stream<Item = io::Result<Bytes>> {
    futures::stream::unfold(monitor, |mut monitor| async move {
        let frame = match tokio::time::timeout(HEARTBEAT, monitor.next()).await {
            Ok(line) => Frame { data: Some(STANDARD.encode(line?)), ..Frame::default() },
            Err(_silent) => Frame::default(),
        };
        Some((Ok(serde_json::to_vec(&frame).ok()?.into()), monitor))
    })
}

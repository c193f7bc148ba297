//! Forwards a request to the server that can answer it.
//!
//! The HTTP request is forwarded, never a partly built command, and the receiver routes it again. A write is retried
//! only when it certainly had no effect.

use std::time::Duration;

use bytes::Bytes;
use futures::{Stream, StreamExt, TryStreamExt};
use http::Method;
use model::ErrorCode;
use prost::Message;
use proto::v1::{Header, HttpChunk, HttpRequest, Subject, UploadInput};
use raft::{Leadership, Member};
use tracing::Instrument;
use transport::Lane;

use super::error::ApiError;
use super::message::{Body, Request, Response};
use super::peers::Peers;
use super::upload::Upload;
use crate::Requests;

/// Maximum number of times that a request is forwarded.
pub const HOPS_MAX: u32 = 3;
/// How long to keep waiting for a response from a leader that has been replaced, on a LAN.
const OLD_LEADER_GRACE: Duration = Duration::from_millis(200);
/// Larger bodies use their own gRPC call, so that they do not block the shared connection.
const SMALL_BODY_MAX: usize = 64 << 10;
/// The ends of the paths that are called like writes, but can have a large response.
const LARGE_READS: [&str; 5] = ["/plan", "/whatif", "/jobs/statuses", "/jobs/parse", "/search/fuzzy"];
/// Without this, a server of 0.6.0 sends a response of Consul's API whole.
const KEEPS_PIECES_HEADER: &str = "x-drover-keeps-pieces";
/// The address of a caller whom the first agent serves only because it has ACLs. A server without them refuses it.
pub const VISITOR_HEADER: &str = "x-drover-visitor";
/// The headers that are forwarded.
const FORWARDED_HEADERS: [&str; 7] = [
    VISITOR_HEADER,
    api::snapshot::KEY_HEADER,
    api::csi::SECRETS_HEADER,
    "x-nomad-token",
    "authorization",
    "content-type",
    "accept-encoding",
];
/// The further headers that the web interface reads.
const BROWSER_HEADERS: [&str; 5] = ["cookie", "host", "origin", "x-forwarded-host", "x-forwarded-proto"];

/// The result of forwarding a request.
pub enum ForwardResult {
    /// The other server answered.
    Answer(Response),
    /// The server was unreachable or is not the leader, so the request had no effect.
    NoEffect,
}

/// Forwards a request to the first server that can answer it, or until a majority has said that there is no leader. A
/// follower forwards writes to the leader itself.
pub async fn forward_to_any(
    peers: &Peers,
    servers: &[String],
    request: &Request,
) -> Result<Response, ApiError> {
    let (mut leaderless, mut failure) = (0, ApiError::NoLeader);
    let mut refusal = None;
    for server in peers.working_first(servers) {
        let result = forward_to_address(peers, server, server, request, 0).await;
        let is_answered = matches!(&result, Ok(ForwardResult::Answer(response)) if !(response.status.is_server_error() && response.error_code().another_server_may_help()));
        peers.note_outcome(server, !is_answered);
        match result {
            Ok(ForwardResult::Answer(response)) if !is_answered && !says_no_leader(&response) => {
                refusal = Some(response)
            }
            Ok(ForwardResult::Answer(response)) => {
                leaderless += 1;
                if is_answered || leaderless > servers.len() / 2 {
                    return Ok(response);
                }
            }
            Ok(ForwardResult::NoEffect) => {}
            // A proxy in front of a dead server accepts the connection and then breaks it. A read may be sent again.
            // A write may not, but the next one tries that server last.
            Err(error) if request.method == Method::GET => failure = error,
            Err(error) => return Err(error),
        }
    }
    refusal.ok_or(failure)
}

/// Such a request had no effect.
pub fn says_no_leader(response: &Response) -> bool {
    response.status.is_server_error() && response.error_code() == ErrorCode::NoLeader
}

impl Requests<'_> {
    /// Forwards a request to the leader. Returns [`ApiError::NotLeader`] if none is known or the request never reached
    /// it.
    pub async fn forward_to_leader(self, request: &Request) -> Result<Response, ApiError> {
        let leader = self.app.leadership.borrow().leader.clone();
        let Some(leader) = leader.filter(|leader| leader.id != self.app.raft.server_id()) else {
            return Err(ApiError::NotLeader);
        };
        // A dead host sends no TCP reset, so without this the request would hang until the keepalive expires.
        let mut leadership = self.app.leadership.clone();
        let replaced = async {
            let other = |now: &Leadership| now.leader.as_ref().is_some_and(|now| now.id != leader.id);
            // The channel closes when raft stops, which also ends the wait.
            let _ = leadership.wait_for(other).await;
            tokio::time::sleep(self.app.raft.stretched(OLD_LEADER_GRACE)).await;
        };
        let passed = tokio::select! {
            passed = self.forward_to(&leader, request) => passed?,
            () = replaced => {
                return Err(ApiError::OutcomeUnknown("the leader was replaced before it answered".to_owned()));
            }
        };
        match passed {
            ForwardResult::Answer(response) => Ok(response),
            ForwardResult::NoEffect => Err(ApiError::NotLeader),
        }
    }

    pub async fn forward_to(self, to: &Member, request: &Request) -> Result<ForwardResult, ApiError> {
        forward_to_address(&self.app.peers, &to.name, &to.rpc_addr, request, request.hops + 1).await
    }
}

/// Forwards a request to the server at `address`. `hops` counts the forwarding servers, including this one.
/// `name` stands for the receiver in the trace.
pub(crate) async fn forward_to_address(
    peers: &Peers,
    name: &str,
    address: &str,
    request: &Request,
    hops: u32,
) -> Result<ForwardResult, ApiError> {
    let span = tracing::info_span!("http.forward", otel.kind = "client", to = name, path = request.path);
    let result = send(peers, address, request, hops).instrument(span.clone()).await;
    match &result {
        Ok(ForwardResult::Answer(response)) => runtime::trace::responded(&span, response.status.as_u16()),
        Ok(ForwardResult::NoEffect) => runtime::trace::fail(&span, &"the server did not take the request"),
        Err(error) => runtime::trace::fail(&span, &error.text()),
    }
    result
}

async fn send(peers: &Peers, address: &str, request: &Request, hops: u32) -> Result<ForwardResult, ApiError> {
    let internal = |error: tonic::transport::Error| ApiError::Internal(error.to_string());
    let message = wire(request, hops);
    if is_small_write(request) {
        return match peers.connection(address).ask(Subject::Unspecified, message.encode_to_vec().into()).await
        {
            Ok(body) => decode_response(body),
            Err(error) if !error.sent || had_no_effect(&error.status) => Ok(ForwardResult::NoEffect),
            Err(error) => Err(ApiError::OutcomeUnknown(error.status.message().to_owned())),
        };
    }
    let mut client = peers.client(address, lane_of(request)).map_err(internal)?;
    let answer = match &request.upload {
        None => client.forward(message).await,
        Some(upload) => client.forward_upload(parts_of(message, upload)).await,
    };
    match answer {
        Ok(answer) => read_response(answer.into_inner()).await,
        Err(status) if had_no_effect(&status) => Ok(ForwardResult::NoEffect),
        Err(status) => Err(ApiError::OutcomeUnknown(status.message().to_owned())),
    }
}

/// Backups, disks, logs and files do not share a connection with other requests.
fn lane_of(request: &Request) -> Lane {
    let is_bulk = request.path.starts_with("/v1/client/fs/") || request.path.ends_with("/snapshot");
    if is_bulk { Lane::Bulk } else { Lane::Requests }
}

/// True for writes whose request and response each fit one message. Reads are excluded because they may stream.
fn is_small_write(request: &Request) -> bool {
    let writes = matches!(request.method, Method::PUT | Method::POST | Method::DELETE);
    writes
        && request.upload.is_none()
        && request.body.len() <= SMALL_BODY_MAX
        && !LARGE_READS.iter().any(|end| request.path.ends_with(end))
}

/// Streams the request head, then the body. A read error ends the stream early, which the receiver detects by the size.
fn parts_of(head: HttpRequest, upload: &Upload) -> impl Stream<Item = UploadInput> + Send + 'static {
    let size = upload.size();
    let first = UploadInput { request: Some(head), size, ..UploadInput::default() };
    let rest = upload.parts().take_while(|part| {
        if let Err(error) = part {
            tracing::warn!(%error, "failed to read upload for forwarding");
        }
        std::future::ready(part.is_ok())
    });
    let rest = rest.filter_map(|part| std::future::ready(part.ok()));
    futures::stream::iter([first]).chain(rest.map(|body| UploadInput { body, ..UploadInput::default() }))
}

/// True if the request certainly had no effect: the peer is not the leader (`failed_precondition`) or the connection
/// attempt failed.
fn had_no_effect(status: &tonic::Status) -> bool {
    let unreached = runtime::cause::chain(status).any(|error| {
        error
            .downcast_ref::<std::io::Error>()
            .is_some_and(|io| io.kind() == std::io::ErrorKind::ConnectionRefused)
            || error.is::<tonic::ConnectError>()
    });
    status.code() == tonic::Code::FailedPrecondition || unreached
}

pub(crate) fn wire(request: &Request, hops: u32) -> HttpRequest {
    let of_browser: &[&str] = if request.path.starts_with("/ui/") { &BROWSER_HEADERS } else { &[] };
    let carried = FORWARDED_HEADERS.iter().chain(of_browser).filter_map(|name| {
        let value = request.headers.get(*name)?;
        Some(Header { name: (*name).to_owned(), value: Bytes::copy_from_slice(value.as_bytes()) })
    });
    let mut headers: Vec<Header> = carried.collect();
    if request.path.starts_with("/v1/consul/") {
        headers.push(Header { name: KEEPS_PIECES_HEADER.to_owned(), value: Bytes::from_static(b"true") });
    }
    runtime::trace::inject(|name, value| {
        headers.push(Header { name: name.to_owned(), value: Bytes::from(value.to_owned()) });
    });
    HttpRequest {
        crossings: request.crossings(),
        region: request.crossing.as_ref().map(|crossing| crossing.region.clone()).unwrap_or_default(),
        copy_order: request.copy_order().map(|order| model::codec::encode(&order).into()).unwrap_or_default(),
        method: request.method.as_str().to_owned(),
        target: request.target(),
        headers,
        body: request.body.clone(),
        hops,
    }
}

/// Builds a response from the status and headers of the first chunk.
fn head_of(first: &HttpChunk) -> Result<Response, ApiError> {
    let status = u16::try_from(first.status).ok().and_then(|code| http::StatusCode::from_u16(code).ok());
    let status = status
        .ok_or_else(|| ApiError::Internal("forwarded response has an invalid status code".to_owned()))?;
    let mut response = Response::empty(status);
    for header in &first.headers {
        if let (Ok(name), Ok(value)) =
            (http::HeaderName::try_from(header.name.as_str()), http::HeaderValue::from_bytes(&header.value))
        {
            response.headers.insert(name, value);
        }
    }
    Ok(response)
}

/// Decodes a response that arrived as one message.
fn decode_response(body: Bytes) -> Result<ForwardResult, ApiError> {
    let chunk = HttpChunk::decode(body)
        .map_err(|error| ApiError::OutcomeUnknown(format!("the leader's answer cannot be read: {error}")))?;
    let mut response = head_of(&chunk)?;
    response.body = Body::Full(chunk.body);
    Ok(ForwardResult::Answer(response))
}

async fn read_response(
    mut chunks: tonic::Streaming<proto::v1::HttpChunk>,
) -> Result<ForwardResult, ApiError> {
    let first = match chunks.message().await {
        Ok(Some(first)) => first,
        Ok(None) => return Err(ApiError::OutcomeUnknown("the leader sent no answer".to_owned())),
        Err(status) if had_no_effect(&status) => return Ok(ForwardResult::NoEffect),
        Err(status) => return Err(ApiError::OutcomeUnknown(status.message().to_owned())),
    };
    let mut response = head_of(&first)?;
    if first.whole {
        // Read the end of the stream, which has already arrived, to avoid a stream reset. Its result does not matter.
        let _ = chunks.message().await;
        response.body = Body::Full(first.body);
        return Ok(ForwardResult::Answer(response));
    }
    let rest = chunks.map_ok(|chunk| chunk.body).map_err(std::io::Error::other);
    let first = futures::stream::once(async move { Ok(first.body) });
    response.body = Body::Stream(first.chain(rest).boxed());
    response.buffered = super::answer_memory::RELAYED;
    Ok(ForwardResult::Answer(response))
}

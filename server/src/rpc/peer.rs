//! The service for other servers: forwarded requests, node heartbeats, agents' writes and root keys.

use std::pin::Pin;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use futures::{Stream, StreamExt, TryStreamExt};
use model::NodeId;
use model::codec::decode;
use prost::Message;
use proto::MESSAGE_MAX;
use proto::peer_connection;
use proto::status::RpcError;
use proto::v1::server_server::Server;
use proto::v1::{
    AgentPing, AgentPong, AliveBatch, AliveReply, ConverseInput, CopyRequest, Header, HttpChunk, HttpRequest,
    InventoryRequest, Payload, RegisterNodeRequest, RootKeyMaterial, RootKeyRequest, RootKeyStored,
    UpdateAllocsRequest, UploadInput, VolumeCall, WriteReply,
};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};
use tracing::Instrument;
use transport::{Peer, Role};

use crate::http::HttpApp;
use crate::http::forwarded;
use app::nodes::exec_stream::ExecStream;
use app::requests::answer_memory::SMALL;
use app::requests::error::ApiError;
use app::requests::message::{self, Body, Crossing};
use app::requests::upload::Upload;
use app::requests::write_reply::reply;

#[derive(Clone)]
pub(super) struct PeerService {
    app: Arc<HttpApp>,
    stop: CancellationToken,
}

impl PeerService {
    pub(super) fn new(app: Arc<HttpApp>, stop: CancellationToken) -> Self {
        PeerService { app, stop }
    }
}

impl PeerService {
    /// Decodes a forwarded request and checks that this server may answer it.
    fn admit(&self, wire: HttpRequest, peer: &Peer) -> Result<message::Request, Status> {
        let request = incoming(wire, peer)?;
        if let Some(crossing) = &request.crossing {
            super::federation::require_region(&self.app, &crossing.region)?;
        }
        // A server that forwarded a write to a non-leader retries on its own. A client-only agent may pick any server;
        // its requests have 0 hops and are forwarded from here.
        if request.hops > 0 && forwarded::needs_leader(&request) && !self.app.leads() {
            return Err(Status::failed_precondition("not the leader"));
        }
        Ok(request)
    }

    async fn answer(&self, request: message::Request, peer: &Peer) -> Result<message::Response, Status> {
        let span = span_of(&request);
        let response = match forwarded::answer(&self.app, request, peer.ip).instrument(span.clone()).await {
            Err(ApiError::NotLeader) => return Err(Status::failed_precondition("not the leader")),
            answered => answered.unwrap_or_else(ApiError::into_response),
        };
        runtime::trace::responded(&span, response.status.as_u16());
        Ok(response)
    }

    /// Serves forwarded requests on a peer connection until either server stops.
    pub(super) async fn serve_connection(self, stream: transport::Stream) {
        let (stop, peer) = (self.stop.clone(), stream.peer());
        let stream = peer_connection::serve(stream, move |question| {
            let (service, peer) = (self.clone(), peer.clone());
            async move {
                // Spawned, so that the request completes even if the sender disconnects.
                let relayed =
                    runtime::task::spawn(async move { service.relayed(question.body, &peer).await });
                relayed.await.unwrap_or_else(|error| Err(Status::internal(error.to_string())))
            }
        });
        // Neither way of ending needs reporting.
        let _ = stop.run_until_cancelled_owned(stream).await;
    }

    /// Answers one request from a peer connection with a single message.
    async fn relayed(&self, request: Bytes, peer: &Peer) -> Result<Bytes, Status> {
        let request = self.admit(HttpRequest::decode(request).map_err(malformed("request"))?, peer)?;

        let answer = self.answer(request, peer).await?;
        let (mut chunk, body) = head(answer);
        chunk.body = match body {
            Body::Full(body) => body,
            // An agent streams its response to a write, but the response is small.
            Body::Stream(parts) => joined(parts).await?,
        };
        Ok(chunk.encode_to_vec().into())
    }
}

/// Collects a streamed body.
async fn joined(mut parts: impl Stream<Item = std::io::Result<Bytes>> + Unpin) -> Result<Bytes, Status> {
    let mut body = BytesMut::new();
    while let Some(part) = parts.next().await {
        body.extend_from_slice(&part.map_err(|error| Status::internal(error.to_string()))?);
        if body.len() > MESSAGE_MAX / 2 {
            return Err(Status::internal("the answer to a write is too long"));
        }
    }
    Ok(body.freeze())
}

/// The span of a forwarded request, in the sender's trace.
fn span_of(request: &message::Request) -> tracing::Span {
    let span = tracing::info_span!("rpc.forward", otel.kind = "server", method = %request.method, path = request.path);
    let parent = runtime::trace::extract(|name| request.headers.get(name)?.to_str().ok());
    runtime::trace::set_parent(&span, &parent);
    span
}

type Chunks = Pin<Box<dyn Stream<Item = Result<HttpChunk, Status>> + Send>>;

impl Server for PeerService {
    type ForwardStream = Chunks;
    type ForwardUploadStream = Chunks;
    type ConverseStream = Chunks;

    proto::serve! { PeerService:
        forward(HttpRequest) -> Chunks;
        forward_upload(Streaming<UploadInput>) -> Chunks;
        converse(Streaming<ConverseInput>) -> Chunks;
        identify(HttpRequest) -> Payload;
        alive(AliveBatch) -> AliveReply;
        register_node(RegisterNodeRequest) -> WriteReply;
        update_allocs(UpdateAllocsRequest) -> WriteReply;
        take_inventory(InventoryRequest) -> WriteReply;
        fetch_root_key(RootKeyRequest) -> RootKeyMaterial;
        call_about_volume(VolumeCall) -> Payload;
        ping_agent(AgentPing) -> AgentPong;
        note_copy(CopyRequest) -> WriteReply;
        change_membership(Payload) -> WriteReply;
        store_root_key(RootKeyMaterial) -> RootKeyStored;
    }
}

impl PeerService {
    async fn forward(&self, request: Request<HttpRequest>) -> Result<Response<Chunks>, Status> {
        let peer = &peer_of(&request)?;
        let request = self.admit(request.into_inner(), peer)?;

        let is_about_copy = request.copy_order().is_some();
        let answer = self.answer(request, peer).await?;
        // Another region decodes its answer.
        Ok(Response::new(chunks(if is_about_copy { answer } else { streamed_if_counted(answer) })))
    }

    async fn forward_upload(
        &self,
        request: Request<Streaming<UploadInput>>,
    ) -> Result<Response<Chunks>, Status> {
        let (peer, mut inputs) = (peer_of(&request)?, request.into_inner());
        let first = inputs.message().await?.unwrap_or_default();
        let head = first.request.ok_or_else(|| Status::invalid_argument("no request"))?;
        let request = self.admit(head, &peer)?;
        let parts = inputs.map(|input| input.map(|input| input.body));
        let upload = match Upload::receive(parts, &self.app.options.raft.data_dir).await {
            Ok(upload) if upload.size() == first.size => upload,
            Ok(_) => return Err(Status::data_loss("a part of the body is missing")),
            Err(error) => return Ok(Response::new(chunks(error.into_response()))),
        };
        let answer = self.answer(message::Request { upload: Some(upload), ..request }, &peer).await?;
        Ok(Response::new(chunks(answer)))
    }

    async fn converse(&self, request: Request<Streaming<ConverseInput>>) -> Result<Response<Chunks>, Status> {
        let (peer, mut messages) = (peer_of(&request)?, request.into_inner());
        let first = messages.message().await?.and_then(|first| first.request);
        let first = self.admit(first.ok_or_else(|| Status::invalid_argument("no request"))?, &peer)?;
        let stream = match forwarded::open_exec_stream(&self.app, &first, peer.ip).await {
            Ok(stream) => stream,
            Err(error) => return Ok(Response::new(refusal(error.without_headers()))),
        };
        let ExecStream { status, input, output } = stream;
        runtime::task::spawn(async move {
            loop {
                let next = tokio::select! {
                    next = messages.message() => next,
                    () = input.closed() => return,
                };
                let Ok(Some(message)) = next else { return };
                if input.send(message.body).await.is_err() {
                    return;
                }
            }
        });
        let head = HttpChunk { status: u32::from(status), ..HttpChunk::default() };
        let rest = ReceiverStream::new(output).map(|body| Ok(HttpChunk { body, ..HttpChunk::default() }));
        Ok(Response::new(futures::stream::once(async move { Ok(head) }).chain(rest).boxed()))
    }

    async fn identify(&self, request: Request<HttpRequest>) -> Result<Response<Payload>, Status> {
        let peer = &peer_of(&request)?;
        let requester = self.app.access().requester(incoming(request.into_inner(), peer)?.secret()).await;
        Ok(Response::new(Payload { body: serde_json::json!(requester).to_string().into() }))
    }

    async fn alive(&self, request: Request<AliveBatch>) -> Result<Response<AliveReply>, Status> {
        let batch = request.into_inner();
        let accepted = self.app.leads();
        if accepted && !batch.probe {
            let ids =
                |texts: &[String]| -> Vec<NodeId> { texts.iter().filter_map(|id| id.parse().ok()).collect() };
            let (heard, ended) = (ids(&batch.node_ids), ids(&batch.reset_node_ids));
            let now_ms = self.app.now_ms();
            self.app.leader.liveness.note(batch.server_id, heard.into_iter(), ended.into_iter(), now_ms);
        }
        Ok(Response::new(AliveReply { accepted, condition: Some(self.app.servers().condition()) }))
    }

    async fn register_node(
        &self,
        request: Request<RegisterNodeRequest>,
    ) -> Result<Response<WriteReply>, Status> {
        let node = decode(&request.into_inner().node).map_err(malformed("node"))?;
        Ok(Response::new(reply(self.app.nodes().register_node_here(node).await)))
    }

    async fn update_allocs(
        &self,
        request: Request<UpdateAllocsRequest>,
    ) -> Result<Response<WriteReply>, Status> {
        let message = request.into_inner();
        let node_id: NodeId = message.node_id.parse().map_err(malformed("node id"))?;
        Ok(Response::new(reply(
            self.app.nodes().update_allocs_here(node_id, &message.secret_hash, &message.updates).await,
        )))
    }

    async fn take_inventory(
        &self,
        request: Request<InventoryRequest>,
    ) -> Result<Response<WriteReply>, Status> {
        let message = request.into_inner();
        let node_id: NodeId = message.node_id.parse().map_err(malformed("node id"))?;
        let part = decode(&message.part).map_err(malformed("inventory"))?;
        Ok(Response::new(reply(
            self.app.backups().take_inventory_here(node_id, message.restored_index, part).await,
        )))
    }

    async fn fetch_root_key(
        &self,
        request: Request<RootKeyRequest>,
    ) -> Result<Response<RootKeyMaterial>, Status> {
        let secrets = self.app.keystore.get(&request.into_inner().key_id);
        let file = secrets.map(|secrets| secrets.file().to_vec().into()).unwrap_or_default();
        Ok(Response::new(RootKeyMaterial { file }))
    }

    async fn ping_agent(&self, request: Request<AgentPing>) -> Result<Response<AgentPong>, Status> {
        let AgentPing { node_id, except_run } = request.into_inner();
        let (node, run) =
            (node_id.parse().map_err(malformed("node id"))?, except_run.parse().map_err(malformed("run"))?);
        Ok(Response::new(AgentPong { answers: self.app.nodes().agent_answers_here(node, run).await }))
    }

    async fn note_copy(&self, request: Request<CopyRequest>) -> Result<Response<WriteReply>, Status> {
        let CopyRequest { node_id, copy } = request.into_inner();
        let (node, copy) =
            (node_id.parse().map_err(malformed("node id"))?, decode(&copy).map_err(malformed("copy"))?);
        Ok(Response::new(reply(self.app.nodes().note_copy_here(node, copy).await)))
    }

    async fn change_membership(&self, request: Request<Payload>) -> Result<Response<WriteReply>, Status> {
        let change = decode(&request.into_inner().body).map_err(malformed("change"))?;
        Ok(Response::new(reply(self.app.machines().change_here(change).await)))
    }

    async fn call_about_volume(&self, request: Request<VolumeCall>) -> Result<Response<Payload>, Status> {
        let VolumeCall { node_id, body } = request.into_inner();
        let answer = self.app.csi().send_here(node_id.parse().map_err(malformed("node id"))?, body).await;
        Ok(Response::new(Payload { body: answer.map_err(Status::unavailable)? }))
    }

    async fn store_root_key(
        &self,
        request: Request<RootKeyMaterial>,
    ) -> Result<Response<RootKeyStored>, Status> {
        let stored = self.app.keystore.receive(request.into_inner().file.to_vec()).await;
        stored.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(RootKeyStored {}))
    }
}

/// Maps a decoding error in the part `what` of a message to a status.
pub(super) fn malformed<E: std::fmt::Display>(what: &'static str) -> impl Fn(E) -> Status {
    move |error| RpcError::Malformed { what, why: error.to_string() }.into()
}

pub(super) fn peer_of<T>(request: &Request<T>) -> Result<Peer, Status> {
    request.extensions().get().cloned().ok_or_else(|| Status::internal("the peer is not known"))
}

fn incoming(wire: HttpRequest, peer: &Peer) -> Result<message::Request, Status> {
    let method = http::Method::from_bytes(wire.method.as_bytes()).map_err(malformed("method"))?;
    let mut headers = http::HeaderMap::new();
    for header in wire.headers {
        let name = http::HeaderName::try_from(header.name).map_err(malformed("header"))?;
        headers.insert(name, http::HeaderValue::from_bytes(&header.value).map_err(malformed("header"))?);
    }
    // A client agent must not avoid the audit log and the limits by claiming that a server has seen the request.
    let hops = if peer.role >= Role::Server { wire.hops } else { 0 };
    let mut request = message::Request::new(method, &wire.target, headers, wire.body, hops);
    if wire.crossings > 0 && peer.role != Role::Client {
        let order = (!wire.copy_order.is_empty()).then(|| decode(&wire.copy_order));
        let order = order.transpose().map_err(malformed("copy order"))?;
        request.crossing = Some(Box::new(Crossing { region: wire.region, count: wire.crossings, order }));
    }
    Ok(request)
}

/// A rejected exec stream: the status, then the reason as the only message.
fn refusal(error: ApiError) -> Chunks {
    let answer = error.into_response();
    let head = HttpChunk { status: u32::from(answer.status.as_u16()), ..HttpChunk::default() };
    let reason = match answer.body {
        Body::Full(body) => body,
        Body::Stream(_) => bytes::Bytes::new(),
    };
    futures::stream::iter([Ok(head), Ok(HttpChunk { body: reason, ..HttpChunk::default() })]).boxed()
}

/// Splits a response into a chunk with its status and headers, and its body.
fn head(answer: message::Response) -> (HttpChunk, Body) {
    let headers = answer.headers.iter().map(|(name, value)| Header {
        name: name.as_str().to_owned(),
        value: bytes::Bytes::copy_from_slice(value.as_bytes()),
    });
    let status = u32::from(answer.status.as_u16());
    (HttpChunk { status, headers: headers.collect(), ..HttpChunk::default() }, answer.body)
}

/// A body stays counted only while it is sent in pieces. Its length tells the receiver how much to reserve.
fn streamed_if_counted(mut answer: message::Response) -> message::Response {
    if let Body::Full(body) = &answer.body
        && answer.held.is_some()
    {
        answer.headers.insert(http::header::CONTENT_LENGTH, body.len().into());
        answer.body = Body::Stream(futures::stream::iter([Ok(body.clone())]).boxed());
    }
    answer
}

fn chunks(mut answer: message::Response) -> Chunks {
    let held = answer.held.take();
    let (mut first, body) = head(answer);
    match body {
        Body::Full(body) => {
            first.body = body;
            first.whole = true;
            futures::stream::once(async move { Ok(first) }).boxed()
        }
        Body::Stream(stream) => {
            // Both ends copy a message whole, whatever the window allows.
            let slices = stream.map_ok(move |mut part| {
                let _for_the_whole_stream = &held;
                let next = move || {
                    (!part.is_empty()).then(|| std::io::Result::Ok(part.split_to(part.len().min(SMALL))))
                };
                futures::stream::iter(std::iter::from_fn(next))
            });
            let rest = slices.try_flatten().map(|part| match part {
                Ok(body) => Ok(HttpChunk { body, ..HttpChunk::default() }),
                Err(error) => Err(Status::internal(error.to_string())),
            });
            futures::stream::once(async move { Ok(first) }).chain(rest).boxed()
        }
    }
}

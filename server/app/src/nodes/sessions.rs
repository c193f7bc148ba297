//! The client agent sessions on this server: wakes them, sends them requests and reports their heartbeats.

pub mod pace;
pub(crate) mod report;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use model::NodeId;
use parking_lot::Mutex;
use proto::v1::{
    HttpChunkFrame, HttpInputAck, HttpInputFrame, HttpRequestFrame, ServerMessage, server_message,
};
use tokio::sync::{Notify, Semaphore, mpsc};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::App;
use crate::access::signed::SessionSigner;

/// Frames of one response buffered for a slow reader before the agent gets backpressure.
const FRAMES: usize = 3;

/// The messages on their way to an agent. They are boxed, because even an empty queue has room for 32 of them.
pub type AgentQueue = mpsc::Sender<Box<ServerMessage>>;

/// Sessions by node, and their pending requests.
#[derive(Default)]
pub struct Sessions {
    inner: Mutex<Inner>,
    next: AtomicU64,
    /// Notified when a session begins or is asked for.
    entered: Notify,
    pub pace: pace::Pace,
}

#[derive(Default)]
struct Inner {
    by_node: BTreeMap<NodeId, Session>,
    /// The next report to the leader.
    unreported: BTreeMap<NodeId, SessionEvent>,
    answers: BTreeMap<u64, PendingRequest>,
}

/// The latest event on a node's session.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SessionEvent {
    Heartbeat,
    Ended,
}

/// A request that an agent is answering.
struct PendingRequest {
    node: NodeId,
    /// The session with which it ends. `None` once the answer has a connection of its own, unless it takes input.
    session: Option<u64>,
    takes_input: bool,
    /// Cancels its token when the request is removed.
    wanted: DropGuard,
    /// Allows the agent to answer outside its session; `None` once it has begun to.
    ticket: Option<String>,
    frames: mpsc::Sender<HttpChunkFrame>,
    /// Flow control: how many more exec input messages may be sent.
    window: Arc<Semaphore>,
}

#[derive(Clone)]
struct Session {
    number: u64,
    /// The run of its agent.
    run: uuid::Uuid,
    wake: Arc<Notify>,
    signer: Option<Arc<SessionSigner>>,
    ended: CancellationToken,
    to_agent: AgentQueue,
}

/// Held by a session's task. Dropping it unregisters the session.
pub struct SessionGuard {
    app: Arc<App>,
    node: NodeId,
    number: u64,
    /// Notified when the node's desired set may have changed.
    pub wake: Arc<Notify>,
    /// Cancelled when the agent must reconnect.
    pub ended: CancellationToken,
}

impl Sessions {
    /// Registers a session, replacing an older one of the same node.
    pub fn enter(
        app: &Arc<App>,
        node: NodeId,
        run: uuid::Uuid,
        signer: Option<Arc<SessionSigner>>,
        to_agent: AgentQueue,
    ) -> SessionGuard {
        let number = app.sessions.next.fetch_add(1, Ordering::Relaxed);
        let wake = Arc::new(Notify::new());
        let mut inner = app.sessions.inner.lock();
        let ended = CancellationToken::new();
        let session = Session { number, run, wake: wake.clone(), ended: ended.clone(), signer, to_agent };
        if let Some(other) = inner.by_node.insert(node, session).filter(|other| other.run != run) {
            other.ended.cancel();
        }
        inner.unreported.insert(node, SessionEvent::Heartbeat);
        app.sessions.entered.notify_one();
        SessionGuard { app: app.clone(), node, number, wake, ended }
    }

    /// Records a heartbeat.
    pub fn heard(&self, node: NodeId) {
        self.inner.lock().unreported.insert(node, SessionEvent::Heartbeat);
    }

    /// Records that a known node asks for a session. Its registration may wait for a stalled log, so each attempt counts
    /// as the end of a connection, which gives the node the failover time again.
    pub fn knocked(&self, node: NodeId) {
        let mut inner = self.inner.lock();
        if !inner.by_node.contains_key(&node) {
            inner.unreported.insert(node, SessionEvent::Ended);
            self.entered.notify_one();
        }
    }

    pub(crate) fn wake(&self, node: NodeId) {
        if let Some(session) = self.inner.lock().by_node.get(&node) {
            session.wake.notify_one();
        }
    }

    pub(crate) fn wake_all(&self) {
        for session in self.inner.lock().by_node.values() {
            session.wake.notify_one();
        }
    }

    /// Closes all sessions, so that every agent reconnects and registers again.
    pub(crate) fn end_all(&self) {
        for session in self.inner.lock().by_node.values() {
            session.ended.cancel();
        }
    }

    /// True when the node's session is with this server.
    pub fn holds(&self, node: NodeId) -> bool {
        self.inner.lock().by_node.contains_key(&node)
    }

    /// The run of the agent whose session is with this server.
    pub(crate) fn run_of(&self, node: NodeId) -> Option<uuid::Uuid> {
        self.inner.lock().by_node.get(&node).map(|session| session.run)
    }

    pub fn count(&self) -> usize {
        self.inner.lock().by_node.len()
    }

    /// Sends an HTTP request to a node's agent. The response arrives in frames.
    pub async fn ask(&self, node: NodeId, agent_request: AgentRequest<'_>) -> Option<AgentResponse<'_>> {
        let request = self.next.fetch_add(1, Ordering::Relaxed);
        let (sender, frames) = mpsc::channel(FRAMES);
        let window = Arc::new(Semaphore::new(proto::INPUT_WINDOW));
        let ticket = runtime::Mint::random().id();
        let Session { to_agent, signer, .. } = {
            let mut inner = self.inner.lock();
            let session = inner.by_node.get(&node)?.clone();
            let pending = PendingRequest {
                node,
                session: Some(session.number),
                takes_input: agent_request.conversation,
                wanted: CancellationToken::new().drop_guard(),
                ticket: Some(ticket.clone()),
                frames: sender,
                window: window.clone(),
            };
            inner.answers.insert(request, pending);
            session
        };
        let mut frame = HttpRequestFrame {
            request,
            method: agent_request.method.to_owned(),
            target: agent_request.target.to_owned(),
            body: agent_request.body,
            cancel: false,
            conversation: agent_request.conversation,
            ticket,
            signature: String::new(),
        };
        frame.signature = signer.map(|signer| signer.sign(&frame)).unwrap_or_default();
        let answer =
            AgentResponse { sessions: self, request, frames, window, to_agent: to_agent.downgrade() };
        to_agent.send(message(server_message::Body::Http(frame))).await.ok()?;
        Some(answer)
    }

    /// Reopens the input window of an exec stream by the number of frames that the agent acknowledged.
    pub fn acknowledged(&self, node: NodeId, ack: &HttpInputAck) {
        let inner = self.inner.lock();
        if let Some(pending) = inner.answers.get(&ack.request).filter(|pending| pending.node == node) {
            let outstanding = proto::INPUT_WINDOW.saturating_sub(pending.window.available_permits());
            pending.window.add_permits(outstanding.min(ack.frames as usize));
        }
    }

    /// Takes a request's ticket. Returns the node whose agent was given it, and a token that is cancelled when no more
    /// frames are wanted.
    pub fn redeem(&self, request: u64, ticket: &str) -> Option<(NodeId, CancellationToken)> {
        let mut inner = self.inner.lock();
        let pending = inner.answers.get_mut(&request)?;
        pending.ticket.take_if(|held| held == ticket)?;
        pending.session = pending.session.filter(|_| pending.takes_input);
        Some((pending.node, pending.wanted.token().clone()))
    }

    /// Tells the reader of a request that no more frames will come.
    pub fn abandon(&self, request: u64) {
        self.inner.lock().answers.remove(&request);
    }

    /// Passes a response frame to its reader. Returns false if the reader is gone.
    pub async fn frame(&self, node: NodeId, frame: HttpChunkFrame) -> bool {
        let sender = {
            let mut inner = self.inner.lock();
            let found = inner.answers.get(&frame.request).filter(|pending| pending.node == node);
            let sender = found.map(|pending| pending.frames.clone());
            if frame.end && sender.is_some() {
                inner.answers.remove(&frame.request);
            }
            sender
        };
        let Some(sender) = sender else { return false };
        sender.send(frame).await.is_ok()
    }
}

/// An HTTP request to an agent.
pub struct AgentRequest<'a> {
    pub method: &'a str,
    /// Path and query.
    pub target: &'a str,
    pub body: bytes::Bytes,
    /// True for an exec stream, where input frames follow.
    pub(crate) conversation: bool,
}

/// A message in the current trace.
pub fn message(body: server_message::Body) -> Box<ServerMessage> {
    Box::new(ServerMessage { traceparent: runtime::trace::current_traceparent(), body: Some(body) })
}

/// An agent's streaming response. Dropping it cancels the request.
pub struct AgentResponse<'a> {
    sessions: &'a Sessions,
    request: u64,
    pub(crate) frames: mpsc::Receiver<HttpChunkFrame>,
    window: Arc<Semaphore>,
    /// Weak, because the agent learns of its session's end only when the last sender is gone.
    to_agent: mpsc::WeakSender<Box<ServerMessage>>,
}

impl AgentResponse<'_> {
    pub(crate) fn exec_input(&self) -> ExecInput {
        ExecInput { request: self.request, window: self.window.clone(), to_agent: self.to_agent.clone() }
    }
}

/// The input side of an exec stream.
pub(crate) struct ExecInput {
    request: u64,
    window: Arc<Semaphore>,
    to_agent: mpsc::WeakSender<Box<ServerMessage>>,
}

impl ExecInput {
    /// Sends a message once the flow control window allows. Returns false if the agent is gone.
    pub(crate) async fn send(&self, body: bytes::Bytes) -> bool {
        let Ok(permit) = self.window.acquire().await else { return false };
        // The agent's acknowledgement returns the permit.
        permit.forget();
        let frame = HttpInputFrame { request: self.request, body };
        let Some(to_agent) = self.to_agent.upgrade() else { return false };
        to_agent.send(message(server_message::Body::Input(frame))).await.is_ok()
    }
}

impl Drop for AgentResponse<'_> {
    fn drop(&mut self) {
        let open = self.sessions.inner.lock().answers.remove(&self.request).is_some();
        if open && let Some(to_agent) = self.to_agent.upgrade() {
            let cancel =
                HttpRequestFrame { request: self.request, cancel: true, ..HttpRequestFrame::default() };
            // If the queue is full, the cancellation is lost and the request ends with the session at the latest.
            let _ = to_agent.try_send(message(server_message::Body::Http(cancel)));
        }
    }
}

impl Drop for SessionGuard {
    fn drop(&mut self) {
        let mut inner = self.app.sessions.inner.lock();
        if inner.by_node.get(&self.node).is_some_and(|session| session.number == self.number) {
            inner.by_node.remove(&self.node);
            inner.unreported.insert(self.node, SessionEvent::Ended);
        }
        inner.answers.retain(|_, pending| pending.session != Some(self.number));
    }
}

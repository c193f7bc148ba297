//! Requests and replies between two servers over one TCP connection. A message here costs a fraction of a gRPC call or
//! stream message (`docs/internals/write-path.md`).
//!
//! Replies are matched to requests by number. A request that its caller has abandoned is dropped unsent. When the
//! connection breaks or falls silent, all pending requests fail at once and the next caller opens a new one.

mod accept;
mod serve;
mod wire;

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::{Stream, StreamExt};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};
use tonic::{Code, Status};
use transport::{Lane, Patience, Silence, Transport};

pub use self::accept::{Handler, incoming};
pub use self::serve::serve;
use self::wire::{Duplex, SIGN_OF_LIFE};
use crate::v1::{Question, Reply, Subject};

/// Maximum number of requests waiting to be sent.
const QUEUE_MAX: usize = 1_024;
/// Maximum number of cached connections. When it is reached, the cache is cleared.
const CONNECTIONS_MAX: usize = 256;

/// The purpose of a connection. Each topic has its own, so one cannot delay the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Topic {
    /// Raft's frequent RPCs.
    Raft,
    /// Small HTTP requests that a server forwards to the leader.
    Relay,
    /// One request to join or to renew a certificate. The TLS handshake selects it, so it has no greeting.
    Enrollment,
}

/// A failed request.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{status}")]
pub struct RequestError {
    pub status: Status,
    /// Whether the peer may have received the request.
    pub sent: bool,
}

type RequestResult = Result<Bytes, RequestError>;

/// The client side of a connection.
pub struct PeerConnection {
    open: Arc<Shared>,
    numbers: mpsc::Sender<u64>,
    next: AtomicU64,
}

/// State shared between callers and the connection's task.
#[derive(Default)]
struct Shared {
    questions: Mutex<BTreeMap<u64, PendingRequest>>,
    /// The connection is closed.
    ended: AtomicBool,
    /// What the largest packet holds; zero until the connection is up.
    segment_bytes: AtomicU32,
}

struct PendingRequest {
    /// `None` once the request has been sent.
    question: Option<Question>,
    answer: oneshot::Sender<RequestResult>,
}

impl Shared {
    fn questions(&self) -> MutexGuard<'_, BTreeMap<u64, PendingRequest>> {
        self.questions.lock()
    }
}

/// The stream of requests to send.
struct Outgoing {
    open: Arc<Shared>,
    numbers: mpsc::Receiver<u64>,
}

impl Stream for Outgoing {
    type Item = Question;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Question>> {
        while let Some(number) = ready!(self.numbers.poll_recv(context)) {
            // The caller may have abandoned the request.
            let question = self.open.questions().get_mut(&number).and_then(|waiting| waiting.question.take());
            if question.is_some() {
                return Poll::Ready(question);
            }
        }
        Poll::Ready(None)
    }
}

/// Removes a pending request when its caller stops waiting.
struct PendingGuard<'a>(&'a Shared, u64);

impl Drop for PendingGuard<'_> {
    fn drop(&mut self) {
        self.0.questions().remove(&self.1);
    }
}

impl PeerConnection {
    /// Connects to `address` (`ip:port`) in the background. Requests queue until the connection is up.
    pub fn open(transport: Transport, address: String, topic: Topic) -> PeerConnection {
        let open = Arc::new(Shared::default());
        let (numbers, queue) = mpsc::channel(QUEUE_MAX);
        tokio::spawn(run(transport, address, topic, Outgoing { open: Arc::clone(&open), numbers: queue }));
        PeerConnection { open, numbers, next: AtomicU64::new(1) }
    }

    /// True if the connection is closed and must be replaced.
    pub fn ended(&self) -> bool {
        self.open.ended.load(Ordering::Acquire)
    }

    /// Sends a packet of the largest size. On a path that drops those, no later request gets past it.
    pub async fn send_full_packet(&self) {
        let filling = vec![0; self.open.segment_bytes.load(Ordering::Relaxed) as usize];
        // The peer refuses a request without a subject.
        let _ = self.ask(Subject::Unspecified, filling.into()).await;
    }

    /// Sends a request and waits for the reply, for as long as the peer shows signs of life.
    ///
    /// # Errors
    /// The peer's error status, or the failure of the connection.
    pub async fn ask(&self, subject: Subject, body: Bytes) -> RequestResult {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let question = Question { number, subject: subject.into(), body };
        let (answer, answered) = oneshot::channel();
        self.open.questions().insert(number, PendingRequest { question: Some(question), answer });
        let _guard = PendingGuard(&self.open, number);
        let unsent = |status| RequestError { status, sent: false };
        if self.ended() {
            return Err(unsent(closed_status()));
        }
        self.numbers.try_send(number).map_err(|error| {
            unsent(match error {
                mpsc::error::TrySendError::Full(_) => {
                    Status::unavailable("too many requests are queued for this peer")
                }
                mpsc::error::TrySendError::Closed(_) => closed_status(),
            })
        })?;
        answered.await.unwrap_or_else(|_closed| Err(RequestError { status: closed_status(), sent: true }))
    }
}

/// The connections of one topic, by address.
pub struct PeerConnections {
    transport: Transport,
    topic: Topic,
    open: Mutex<BTreeMap<String, Arc<PeerConnection>>>,
}

impl PeerConnections {
    pub fn new(transport: Transport, topic: Topic) -> PeerConnections {
        PeerConnections { transport, topic, open: Mutex::default() }
    }

    /// Returns the connection to `address`, opening it if needed.
    pub fn get(&self, address: &str) -> Arc<PeerConnection> {
        let mut connections = self.connections();
        if let Some(connection) = connections.get(address)
            && !connection.ended()
        {
            return Arc::clone(connection);
        }
        let connection =
            Arc::new(PeerConnection::open(self.transport.clone(), address.to_owned(), self.topic));
        if connections.len() >= CONNECTIONS_MAX {
            connections.clear();
        }
        connections.insert(address.to_owned(), Arc::clone(&connection));
        connection
    }

    /// Makes the next request to `address` connect anew. Requests under way go on.
    pub fn forget(&self, address: &str) {
        self.connections().remove(address);
    }

    fn connections(&self) -> MutexGuard<'_, BTreeMap<String, Arc<PeerConnection>>> {
        self.open.lock()
    }
}

fn closed_status() -> Status {
    Status::unavailable("the connection to this peer has ended")
}

fn broken(error: &io::Error) -> Status {
    Status::unavailable(format!("the connection to this peer broke: {error}"))
}

async fn run(transport: Transport, address: String, topic: Topic, questions: Outgoing) {
    let open = Arc::clone(&questions.open);
    let why = match wire::connect(&transport, &address, topic).await {
        Ok((duplex, link)) => {
            open.segment_bytes.store(link.segment_bytes, Ordering::Relaxed);
            exchange(duplex, questions, &open, Patience::new(Lane::Liveness, link.round_trip)).await
        }
        Err(error) => Status::unavailable(format!("{address}: {error}")),
    };
    // Set before draining the pending requests, so that a later caller sees it and does not wait forever.
    open.ended.store(true, Ordering::Release);
    for (_, waiting) in std::mem::take(&mut *open.questions()) {
        let sent = waiting.question.is_none();
        // The caller may have stopped waiting.
        let _ = waiting.answer.send(Err(RequestError { status: why.clone(), sent }));
    }
}

/// Sends requests and delivers replies until either direction ends. Returns the reason.
async fn exchange(
    duplex: Duplex<Reply, Question>,
    questions: Outgoing,
    open: &Shared,
    patience: Patience,
) -> Status {
    let Duplex { mut input, output } = duplex;
    let sending = questions.map(Ok).forward(output);
    // Watched from the first sign of life on, because a server of 0.2 sends none.
    let mut silence: Option<Silence> = None;
    let receiving = std::future::poll_fn(|context| {
        loop {
            let buffered = input.read_buffer().len();
            let polled = input.poll_next_unpin(context);
            if let Some(silence) = &mut silence {
                if polled.is_ready() || input.read_buffer().len() != buffered {
                    silence.heard();
                }
                if polled.is_pending() {
                    return silence.poll_exceeded(context).map(|error| broken(&error));
                }
            }
            match ready!(polled) {
                Some(Ok(reply)) if reply.number == SIGN_OF_LIFE => {
                    silence.get_or_insert_with(|| Silence::new(patience));
                }
                Some(Ok(reply)) => deliver_reply(reply, open),
                Some(Err(error)) => return Poll::Ready(broken(&error)),
                None => return Poll::Ready(closed_status()),
            }
        }
    });
    tokio::select! {
        sent = sending => sent.map_or_else(|error| broken(&error), |()| closed_status()),
        why = receiving => why,
    }
}

fn deliver_reply(reply: Reply, open: &Shared) {
    let Some(waiting) = open.questions().remove(&reply.number) else { return };
    let answer = match Code::from_i32(reply.code) {
        Code::Ok => Ok(reply.body),
        code => Err(RequestError { status: Status::new(code, reply.text), sent: true }),
    };
    // The caller may have stopped waiting.
    let _ = waiting.answer.send(answer);
}

#[cfg(test)]
mod tests;

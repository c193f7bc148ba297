//! Questions and answers between two servers over one connection, beside gRPC: a message costs a fraction of what a call
//! costs, or a message of a gRPC stream (`docs/adr/0018`).
//!
//! Questions and answers are matched by number. A question whose asker has given up is not sent any more, and its body
//! is not kept. When the connection breaks, all open questions fail at once; whoever asks next opens another.

mod accept;
mod serve;
mod wire;

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::{Stream, StreamExt};
use tokio::sync::{mpsc, oneshot};
use tonic::{Code, Status};

pub use self::accept::{Acceptor, incoming};
pub use self::serve::serve;
use self::wire::{Failure, Lines};
use crate::v1::{Question, Reply, Subject};

/// Questions that wait to be sent, and answers.
const QUEUE: usize = 1_024;
/// Connections kept at most; beyond it all are opened anew.
const TALKS: usize = 256;

/// What a connection is for: nobody waits behind what is asked about something else.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Topic {
    /// What raft asks often.
    Raft,
    /// Short requests that a server passes on to the leader.
    Relay,
}

/// A question without an answer.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{status}")]
pub struct Unanswered {
    /// Why.
    pub status: Status,
    /// Whether the peer may have seen the question.
    pub sent: bool,
}

type Answer = Result<Bytes, Unanswered>;

/// The asking side of a connection.
pub struct PeerConnection {
    open: Arc<Open>,
    numbers: mpsc::Sender<u64>,
    next: AtomicU64,
}

/// Questions without an answer yet.
#[derive(Default)]
struct Open {
    questions: Mutex<BTreeMap<u64, Waiting>>,
    /// Nothing will be answered any more.
    ended: AtomicBool,
    /// The peer is of a version that knows calls only.
    unknown: AtomicBool,
}

struct Waiting {
    /// Gone once it was sent.
    question: Option<Question>,
    answer: oneshot::Sender<Answer>,
}

impl Open {
    fn questions(&self) -> MutexGuard<'_, BTreeMap<u64, Waiting>> {
        self.questions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What goes out.
struct Questions {
    open: Arc<Open>,
    numbers: mpsc::Receiver<u64>,
}

impl Stream for Questions {
    type Item = Question;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Question>> {
        while let Some(number) = ready!(self.numbers.poll_recv(context)) {
            // Nobody may wait for it any more.
            let question = self.open.questions().get_mut(&number).and_then(|waiting| waiting.question.take());
            if question.is_some() {
                return Poll::Ready(question);
            }
        }
        Poll::Ready(None)
    }
}

/// Forgets a question when nobody waits for its answer any more.
struct Asked<'a>(&'a Open, u64);

impl Drop for Asked<'_> {
    fn drop(&mut self) {
        self.0.questions().remove(&self.1);
    }
}

impl PeerConnection {
    /// Connects to the server at `address` (`ip:port`); what is asked meanwhile waits for it.
    pub fn open(address: String, topic: Topic) -> PeerConnection {
        let open = Arc::new(Open::default());
        let (numbers, queue) = mpsc::channel(QUEUE);
        tokio::spawn(run(address, topic, Questions { open: Arc::clone(&open), numbers: queue }));
        PeerConnection { open, numbers, next: AtomicU64::new(1) }
    }

    /// Whether another connection is needed.
    pub fn ended(&self) -> bool {
        self.open.ended.load(Ordering::Acquire)
    }

    /// Whether the peer has to be called instead.
    pub fn unknown(&self) -> bool {
        self.open.unknown.load(Ordering::Acquire)
    }

    /// Asks, and waits for the answer as long as the caller likes.
    ///
    /// # Errors
    /// What the peer answered instead, or why it could not.
    pub async fn ask(&self, subject: Subject, body: Bytes) -> Answer {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let question = Question { number, subject: subject.into(), body };
        let (answer, answered) = oneshot::channel();
        self.open.questions().insert(number, Waiting { question: Some(question), answer });
        let _asked = Asked(&self.open, number);
        let unsent = |status| Unanswered { status, sent: false };
        if self.ended() {
            return Err(unsent(lost()));
        }
        self.numbers.try_send(number).map_err(|error| {
            unsent(match error {
                mpsc::error::TrySendError::Full(_) => {
                    Status::unavailable("too many questions wait for this peer")
                }
                mpsc::error::TrySendError::Closed(_) => lost(),
            })
        })?;
        answered.await.unwrap_or_else(|_closed| Err(Unanswered { status: lost(), sent: true }))
    }
}

/// Connections about one topic, by address.
pub struct PeerConnections {
    topic: Topic,
    open: Mutex<BTreeMap<String, Arc<PeerConnection>>>,
}

impl PeerConnections {
    /// None yet.
    pub fn new(topic: Topic) -> PeerConnections {
        PeerConnections { topic, open: Mutex::default() }
    }

    /// The connection to `address`, opened unless there is one; `None` where only calls are understood.
    pub fn get(&self, address: &str) -> Option<Arc<PeerConnection>> {
        let mut talks = self.talks();
        if let Some(talk) = talks.get(address)
            && (!talk.ended() || talk.unknown())
        {
            return (!talk.unknown()).then(|| Arc::clone(talk));
        }
        let talk = Arc::new(PeerConnection::open(address.to_owned(), self.topic));
        if talks.len() >= TALKS {
            talks.clear();
        }
        talks.insert(address.to_owned(), Arc::clone(&talk));
        Some(talk)
    }

    /// A peer that could not be reached may come back in another version.
    pub fn forget_unknown(&self, address: &str) {
        let mut talks = self.talks();
        if talks.get(address).is_some_and(|talk| talk.unknown()) {
            talks.remove(address);
        }
    }

    fn talks(&self) -> MutexGuard<'_, BTreeMap<String, Arc<PeerConnection>>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn lost() -> Status {
    Status::unavailable("the connection to this peer has ended")
}

fn broken(error: &io::Error) -> Status {
    Status::unavailable(format!("the connection to this peer broke: {error}"))
}

async fn run(address: String, topic: Topic, questions: Questions) {
    let open = Arc::clone(&questions.open);
    let why = match wire::connect(&address, topic).await {
        Ok(lines) => exchange(lines, questions, &open).await,
        Err(Failure::Unknown) => {
            open.unknown.store(true, Ordering::Release);
            Status::unimplemented("the peer is of a version that is only called")
        }
        Err(Failure::Io(error)) => Status::unavailable(format!("{address}: {error}")),
    };
    // Before the questions are taken: whoever asks after this looks at it.
    open.ended.store(true, Ordering::Release);
    for (_, waiting) in std::mem::take(&mut *open.questions()) {
        let sent = waiting.question.is_none();
        // Nobody may wait any more.
        let _ = waiting.answer.send(Err(Unanswered { status: why.clone(), sent }));
    }
}

/// Sends questions and hands out answers until either ends, and says why.
async fn exchange(lines: Lines<Reply, Question>, questions: Questions, open: &Open) -> Status {
    let Lines { mut input, output } = lines;
    let sending = questions.map(Ok).forward(output);
    let hearing = async {
        loop {
            match input.next().await {
                Some(Ok(reply)) => hand_out(reply, open),
                Some(Err(error)) => return broken(&error),
                None => return lost(),
            }
        }
    };
    tokio::select! {
        sent = sending => sent.map_or_else(|error| broken(&error), |()| lost()),
        why = hearing => why,
    }
}

fn hand_out(reply: Reply, open: &Open) {
    let Some(waiting) = open.questions().remove(&reply.number) else { return };
    let answer = match Code::from_i32(reply.code) {
        Code::Ok => Ok(reply.body),
        code => Err(Unanswered { status: Status::new(code, reply.text), sent: true }),
    };
    // Nobody may wait any more.
    let _ = waiting.answer.send(answer);
}

#[cfg(test)]
mod tests;

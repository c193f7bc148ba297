//! Serves HTTP requests that arrive over the session.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use proto::v1::agent_message::Body as AgentBody;
use proto::{INPUT_WINDOW, v1};
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::answer::Ways;
use super::{Outgoing, message, send};
use crate::api::http::responder::Responder;
use crate::api::http::{HttpAnswer, answer, csi, open_stream};
use crate::options::NoRoom;

/// Limit on the concurrent requests of one [`Share`]; further ones are rejected.
const REQUESTS_MAX: usize = 64;
/// What the queues and HTTP/2 hold of a stream whose reader has stopped.
const STREAM_BYTES: usize = 2 << 20;
/// The routes below `/v1/client/fs/` that stream a file.
const FILE_STREAMS: [&str; 4] = ["logs/", "cat/", "readat/", "stream/"];

/// The requests of one session. They end with it, but for an answer that has a connection of its own.
pub(super) struct Requests {
    responder: Arc<Responder>,
    ways: Arc<Ways>,
    open: Arc<Mutex<BTreeMap<u64, Open>>>,
    _end: DropGuard,
}

/// The requests that count against one limit, so that a team's streams hold up neither another team nor the servers.
#[derive(PartialEq, Eq)]
enum Share {
    /// Those about the allocations of one namespace.
    Namespace(String),
    Volumes,
    Node,
}

impl Share {
    fn of(responder: &Responder, target: &str) -> Share {
        let path = target.split_once('?').map_or(target, |(path, _)| path);
        match path.split('/').find_map(|part| responder.registry.get(part.parse().ok()?)) {
            Some(listing) => Share::Namespace(listing.alloc.borrow().namespace.clone()),
            None if path == model::csi::call::PATH => Share::Volumes,
            None => Share::Node,
        }
    }

    /// Counts a log, a file or a shell. A disk that moves to another node is never refused.
    fn reserve(
        &self,
        responder: &Responder,
        asked: &v1::HttpRequestFrame,
    ) -> Result<Option<Box<dyn Send>>, NoRoom> {
        let (Share::Namespace(namespace), Some(budget)) = (self, &responder.stream_budget) else {
            return Ok(None);
        };
        let route = asked.target.strip_prefix("/v1/client/fs/").unwrap_or_default();
        let is_stream = asked.conversation || FILE_STREAMS.iter().any(|start| route.starts_with(start));
        let team = responder.access.acls_enabled().then_some(namespace.as_str());
        is_stream.then(|| budget.reserve(team, STREAM_BYTES)).transpose()
    }
}

/// One request under way.
struct Open {
    share: Share,
    cancel: CancellationToken,
    /// The input channel of a bidirectional stream.
    input: Option<mpsc::Sender<Bytes>>,
}

impl Requests {
    pub(super) fn new(responder: &Arc<Responder>, ways: Ways) -> Self {
        Requests {
            responder: Arc::clone(responder),
            _end: ways.ended.clone().drop_guard(),
            ways: Arc::new(ways),
            open: Arc::default(),
        }
    }

    /// Takes a request or its cancellation.
    pub(super) fn take(&self, frame: v1::HttpRequestFrame) {
        let mut open = self.open.lock();
        if frame.cancel {
            if let Some(request) = open.remove(&frame.request) {
                request.cancel.cancel();
            }
            return;
        }
        let share = Share::of(&self.responder, &frame.target);
        let crowded = open.values().filter(|other| other.share == share).count() >= REQUESTS_MAX;
        let reservation = share.reserve(&self.responder, &frame);
        let has_room = reservation.is_ok();
        // Only the answer shows whether a log or a file is a stream.
        let is_refused = !has_room && frame.conversation;
        let cancel = self.responder.cancel.child_token();
        let (sender, said) = mpsc::channel(INPUT_WINDOW);
        let input = frame.conversation.then_some(sender);
        open.insert(frame.request, Open { share, cancel: cancel.clone(), input });
        drop(open);
        let (responder, ways, open) =
            (Arc::clone(&self.responder), Arc::clone(&self.ways), Arc::clone(&self.open));
        runtime::task::spawn(async move {
            let _until_the_end = reservation;
            let number = frame.request;
            let answering = async {
                match (crowded, frame.conversation) {
                    _ if !responder.access.accepts(&frame) => HttpAnswer::text(403, "Permission denied"),
                    (true, _) => HttpAnswer::text(429, "too many requests at this client agent"),
                    _ if is_refused => HttpAnswer::text(429, NoRoom.to_string()),
                    (false, true) => {
                        let input = acknowledged(said, ways.session.clone(), number);
                        open_stream(&responder, &frame.target, input).await
                    }
                    (false, false) if frame.target == model::csi::call::PATH => {
                        csi::answer(&responder, &frame.method, &frame.body).await
                    }
                    (false, false) => {
                        match answer(&responder, &frame.method, &frame.target, &frame.body).await {
                            stream if !has_room && !stream.is_whole() => {
                                HttpAnswer::text(429, NoRoom.to_string())
                            }
                            answered => answered,
                        }
                    }
                }
            };
            let work = async {
                let answered = ways.ended.run_until_cancelled(answering).await?;
                // Input comes through the session.
                let needed = if frame.conversation { &ways.ended } else { &cancel };
                needed.run_until_cancelled(ways.deliver(&frame, answered)).await
            };
            // Cancellation drops the handler; no response is expected.
            let _ = cancel.run_until_cancelled(work).await;
            open.lock().remove(&number);
        });
    }

    /// Queues input for a bidirectional stream. A full queue means that the sender ignored the flow control window, and
    /// ends the stream.
    pub(super) fn input(&self, frame: v1::HttpInputFrame) {
        let mut open = self.open.lock();
        let Some(request) = open.get(&frame.request) else { return };
        let taken = request.input.as_ref().map(|input| input.try_send(frame.body));
        if matches!(taken, None | Some(Err(mpsc::error::TrySendError::Full(_))))
            && let Some(request) = open.remove(&frame.request)
        {
            request.cancel.cancel();
        }
    }
}

/// Wraps the input so that each consumed message is acknowledged.
fn acknowledged(mut said: mpsc::Receiver<Bytes>, outgoing: Outgoing, request: u64) -> mpsc::Receiver<Bytes> {
    let (sender, input) = mpsc::channel(1);
    runtime::task::spawn(async move {
        while let Some(bytes) = said.recv().await {
            let ack = v1::HttpInputAck { request, frames: 1 };
            if sender.send(bytes).await.is_err() || !send(&outgoing, message(AgentBody::InputAck(ack))).await
            {
                return;
            }
        }
    });
    input
}

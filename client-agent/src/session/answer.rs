//! Sends the answer to an HTTP request back to the server.
//!
//! A short answer travels in the session. A long one, such as a log, takes a second connection, so that heartbeats and
//! status updates do not wait behind it. If no such connection leads to the server, the answer takes the session too.
//! An answer on the second connection goes on when the session ends.

use std::net::SocketAddr;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt};
use parking_lot::Mutex;
use proto::v1::agent_message::Body as AgentBody;
use proto::v1::node_agent_client::NodeAgentClient;
use proto::v1::{AnswerEnd, AnswerPart, HttpChunkFrame, HttpRequestFrame};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;
use tonic::{Code, Streaming};
use transport::{Lane, Transport};

use super::{Outgoing, message};
use crate::api::http::HttpAnswer;

/// Largest frame, bytes.
const CHUNK_MAX: usize = 64 << 10;
/// A load balancer may lead the second connection to another server, so a new one is tried this often.
const CONNECTIONS_MAX: usize = 16;

/// The two ways to the server of one session.
pub(super) struct Ways {
    pub(super) session: Outgoing,
    /// Cancelled when the session ends.
    pub(super) ended: CancellationToken,
    transport: Transport,
    server: SocketAddr,
    /// The second connection, which closes with the last long answer.
    bulk: Mutex<Weak<Channel>>,
}

impl Ways {
    pub(super) fn new(transport: &Transport, server: SocketAddr, session: &Outgoing) -> Ways {
        Ways {
            session: session.clone(),
            ended: CancellationToken::new(),
            transport: transport.clone(),
            server,
            bulk: Mutex::default(),
        }
    }

    /// Returns when the answer is delivered, or the server wants no more of it.
    pub(super) async fn deliver(&self, asked: &HttpRequestFrame, answer: HttpAnswer) {
        let (request, status) = (asked.request, u32::from(answer.status));
        let mut first =
            HttpChunkFrame { request, status, content_type: answer.content_type, ..Default::default() };
        let mut body = Box::pin(answer.body.peekable());
        // A short answer that is complete travels in one frame: each further one wakes three tasks of the server.
        if !asked.conversation
            && body.size_hint() == (1, Some(1))
            && let Some(whole) = body.as_mut().next_if(|bytes| bytes.len() <= CHUNK_MAX).await
        {
            (first.body, first.end) = (whole, true);
            return self.over_session(stream::iter([first]).boxed()).await;
        }
        let mut frames = stream::iter([first]).chain(frames_of(request, body)).boxed();
        let Some((_channel, parts, mut ended)) = self.open(asked).await else {
            return self.over_session(frames).await;
        };
        let sending = async move {
            while let Some(frame) = frames.next().await
                && parts.send(AnswerPart { frame: Some(frame), ..AnswerPart::default() }).await.is_ok()
            {
            }
            drop(parts);
            // The call has to stay open until the server has read it all.
            std::future::pending().await
        };
        tokio::select! {
            () = sending => {}
            _ = ended.message() => {}
        }
    }

    async fn over_session(&self, mut frames: BoxStream<'_, HttpChunkFrame>) {
        let sending = async {
            while let Some(frame) = frames.next().await
                && self.session.send(message(AgentBody::Http(frame))).await.is_ok()
            {}
        };
        self.ended.run_until_cancelled(sending).await;
    }

    /// Begins a call of `Answer`; `None` if the server does not take it.
    async fn open(
        &self,
        asked: &HttpRequestFrame,
    ) -> Option<(Arc<Channel>, mpsc::Sender<AnswerPart>, Streaming<AnswerEnd>)> {
        for _ in 0..CONNECTIONS_MAX {
            let (channel, (parts, queued)) = (self.channel()?, mpsc::channel(1));
            parts
                .try_send(AnswerPart { request: asked.request, ticket: asked.ticket.clone(), frame: None })
                .ok()?;
            match NodeAgentClient::new(Channel::clone(&channel)).answer(ReceiverStream::new(queued)).await {
                Ok(taken) => return Some((channel, parts, taken.into_inner())),
                Err(status) if status.code() == Code::NotFound => *self.bulk.lock() = Weak::new(),
                Err(status) => {
                    tracing::debug!(%status, "a long answer goes over the session");
                    break;
                }
            }
        }
        None
    }

    fn channel(&self) -> Option<Arc<Channel>> {
        let mut bulk = self.bulk.lock();
        let new = || self.transport.channel(&self.server.to_string(), Lane::Bulk).ok().map(Arc::new);
        bulk.upgrade().or_else(new).inspect(|channel| *bulk = Arc::downgrade(channel))
    }
}

/// The frames after the first.
fn frames_of(request: u64, body: impl Stream<Item = Bytes>) -> impl Stream<Item = HttpChunkFrame> {
    let frame = move |body, end| HttpChunkFrame { request, body, end, ..HttpChunkFrame::default() };
    let pieces = body.flat_map(|mut bytes| {
        stream::iter(std::iter::from_fn(move || {
            (!bytes.is_empty()).then(|| bytes.split_to(bytes.len().min(CHUNK_MAX)))
        }))
    });
    pieces.map(move |piece| frame(piece, false)).chain(stream::iter([frame(Bytes::new(), true)]))
}

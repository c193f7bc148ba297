//! Routes `/v1/client` and log monitor requests, which arrive over the session or the agent's HTTP server. The caller
//! authorizes them.
//!
//! Unsupported routes return 501.

mod alloc;
pub(crate) mod csi;
mod monitor;
mod node;
pub(crate) mod query;
pub(crate) mod responder;
mod snapshot;
mod volume;

use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};

use crate::api::{exec, fs};
use query::Query;
use responder::Responder;

const TEXT: &str = "text/plain; charset=utf-8";
const JSON: &str = "application/json";
/// The most bytes of a response that no budget refuses, which is also one frame of the session.
const SHORT_BYTES: usize = 64 << 10;

/// A response with a streaming body.
pub struct HttpAnswer {
    pub status: u16,
    pub content_type: String,
    /// Dropping the stream cancels its producer.
    pub body: BoxStream<'static, Bytes>,
}

impl HttpAnswer {
    pub(crate) fn text(status: u16, text: impl Into<String>) -> Self {
        let text: String = text.into();
        let body = stream::iter([Bytes::from(text)]).boxed();
        HttpAnswer { status, content_type: TEXT.to_owned(), body }
    }

    pub(crate) fn json(value: &serde_json::Value) -> Self {
        let body = stream::iter([Bytes::from(value.to_string())]).boxed();
        HttpAnswer { status: 200, content_type: JSON.to_owned(), body }
    }

    /// A successful response without a body.
    pub(crate) fn empty() -> Self {
        HttpAnswer { status: 200, content_type: String::new(), body: stream::empty().boxed() }
    }

    pub(crate) fn stream(json: bool, body: BoxStream<'static, Bytes>) -> Self {
        HttpAnswer { status: 200, content_type: if json { JSON } else { TEXT }.to_owned(), body }
    }

    /// True if its body is in memory, and is no stream.
    pub(crate) fn is_whole(&self) -> bool {
        self.body.size_hint().1.is_some_and(|pieces| pieces <= 1)
    }

    /// Reads a body that ends by itself, if it is short. It then counts as no stream in any agent's memory budget.
    pub(crate) async fn whole_if_short(mut self) -> Self {
        let mut start = Vec::new();
        while let Some(piece) = self.body.next().await {
            if start.len() + piece.len() > SHORT_BYTES {
                let read = [start.into(), piece].into_iter().filter(|bytes: &Bytes| !bytes.is_empty());
                return HttpAnswer { body: stream::iter(read).chain(self.body).boxed(), ..self };
            }
            start.extend_from_slice(&piece);
        }
        HttpAnswer { body: stream::iter([start.into()]).boxed(), ..self }
    }
}

pub(crate) async fn answer(
    responder: &Arc<Responder>,
    method: &str,
    target: &str,
    body: &[u8],
) -> HttpAnswer {
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    if path == "/v1/agent/monitor" {
        return monitor::answer(responder, &Query::parse(query)).unwrap_or_else(|refusal| refusal);
    }
    let Some(rest) = path.strip_prefix("/v1/client/") else {
        return HttpAnswer::text(404, "");
    };
    let query = Query::parse(query);
    let (read, write) = (matches!(method, "GET" | "HEAD"), matches!(method, "PUT" | "POST"));
    let elsewhere = query.get("node_id");
    let of_node = matches!(rest, "stats" | "gc" | "metadata" | "identity" | "admit" | "repair" | "call")
        || rest.starts_with("volume");
    if of_node && !elsewhere.is_empty() && elsewhere != responder.node.id().to_string() {
        return HttpAnswer::text(404, format!("Unknown node {elsewhere}"));
    }
    let parts: Vec<&str> = rest.split('/').collect();
    match parts.as_slice() {
        ["stats"] if read => node::stats(responder, &query).await,
        ["gc"] if read || write => alloc::collect_all(responder).await,
        ["metadata"] if read => HttpAnswer::json(&responder.node.metadata()),
        ["metadata"] if write => node::apply_metadata(responder, body).await,
        ["identity"] if read => match responder.node_tokens.claims().await {
            Some(claims) => HttpAnswer::json(&serde_json::json!({ "Claims": claims })),
            None => HttpAnswer::text(500, "the servers have not signed an identity for this node yet"),
        },
        ["identity", "renew"] if write => {
            responder.node_tokens.ask_for_renewal();
            HttpAnswer::json(&serde_json::json!({}))
        }
        ["admit"] if write => node::admit(responder).await,
        ["call"] if write => node::call(body).await,
        ["repair"] if write => node::repair(responder, body).await,
        ["volume"] if write => volume::put(Arc::clone(responder), body).await,
        ["volume", id] if method == "DELETE" => volume::delete(Arc::clone(responder), (*id).to_owned()).await,
        ["fs", what] if read => fs::answer(responder, what, "", &query).await,
        ["fs", what, alloc] if read => fs::answer(responder, what, alloc, &query).await,
        ["allocation", alloc, "stats"] => alloc::stats(responder, alloc, &query).await,
        ["allocation", alloc, "signal"] if write => alloc::signal(responder, alloc, body).await,
        ["allocation", alloc, "restart"] => alloc::restart(responder, alloc, body).await,
        ["allocation", alloc, "checks"] => alloc::checks(responder, alloc),
        ["allocation", alloc, "templates"] if read => alloc::templates(responder, alloc).await,
        ["allocation", alloc, "snapshot"] if read => snapshot::answer(responder, alloc),
        ["allocation", alloc, "gc"] => alloc::collect(responder, alloc).await,
        ["allocation", _, "signal"] | ["fs", ..] | ["stats" | "gc" | "metadata" | "identity"] => {
            HttpAnswer::text(405, "Invalid method")
        }
        _ => HttpAnswer::text(501, format!("{path} is not supported")),
    }
}

/// Opens a bidirectional stream. Each input item and each chunk of the response body is one message.
pub(crate) async fn open_stream(responder: &Arc<Responder>, target: &str, input: exec::Input) -> HttpAnswer {
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let parts: Vec<&str> = path.strip_prefix("/v1/client/").unwrap_or_default().split('/').collect();
    match parts.as_slice() {
        ["allocation", alloc, "exec"] => exec::answer(responder, alloc, &Query::parse(query), input).await,
        _ => HttpAnswer::text(404, "resource not found"),
    }
}

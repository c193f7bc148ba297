//! The handler for `/v1/event/stream`: cluster events as JSON lines.

mod kind;
mod line;
pub mod subscription;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use api::events::{Batch, GAP_HEADER};
use bytes::Bytes;
use futures::StreamExt;
use http::StatusCode;
use state::{Cause, Event, State};
use tokio::time::Instant;

use crate::http::{HttpApp, blocking};
use app::error::ApiError;
use app::events::CommandEvents;
use app::message::{Body, Request, Response};
use line::Line;
use subscription::Subscription;
pub(crate) use subscription::checked_topics;

/// Interval between heartbeat lines.
const HEARTBEAT: Duration = Duration::from_secs(30);

/// A subscriber and its position in the stream.
struct Subscriber {
    app: Arc<HttpApp>,
    subscription: Subscription,
    /// Sequence number of the next command to send.
    number: u64,
    /// When the next heartbeat is due.
    next_heartbeat: Instant,
}

impl Subscriber {
    /// Returns the next line. Heartbeats stay on schedule even while other events are being filtered out.
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            let next = match Instant::now() < self.next_heartbeat {
                true => {
                    tokio::time::timeout_at(self.next_heartbeat, self.app.events.next(self.number)).await.ok()
                }
                false => None,
            };
            let Some(command) = next else {
                self.next_heartbeat = Instant::now() + HEARTBEAT;
                return Some(Bytes::from_static(b"{}\n"));
            };
            let command = command?;
            self.number = command.number + 1;
            if let Some(line) = encode_matching(&command, &self.app.state(), &self.subscription) {
                return Some(line);
            }
        }
    }
}

pub(crate) async fn stream(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.options.limits.event_buffer.is_none() {
        return Err(ApiError::Internal(
            "the event stream is off: server.enable_event_broker is false".into(),
        ));
    }
    let subscription = Subscription::of(request)?;
    let index = match request.params.get("index").unwrap_or_default() {
        "" => 0,
        text => {
            let number = gotext::strconv::atoi(text);
            number.map_err(|fault| ApiError::BadRequest(format!("Unable to parse index: {fault}")))?
        }
    };
    if let Err(refusal) = subscription.check_rights(&app.state()) {
        // Nomad's clients expect a refused stream to open and to close without a line.
        crate::http::pipeline::guard::log_refusal(request, &refusal);
        let needs = if let ApiError::Lacks(right) = refusal {
            format!(": this needs {right}")
        } else {
            String::new()
        };
        return Ok(Response::empty(StatusCode::OK)
            .with_header(api::acl::DETAIL_HEADER, format!("Permission denied{needs}")));
    }
    let index = u64::try_from(index).unwrap_or(0);
    let first = app.events.number_at(index);
    let subscriber =
        Subscriber { app: app.clone(), subscription, number: first, next_heartbeat: Instant::now() };
    let lines = futures::stream::unfold(subscriber, |mut subscriber| async move {
        let line = subscriber.next().await?;
        Some((Ok(line), subscriber))
    });
    let mut response = Response::typed(StatusCode::OK, "application/json", Bytes::new());
    if index > 0 && app.events.has_lost(index) {
        response = response.with_header(GAP_HEADER, true);
    }
    let lines = lines.map(|line: io::Result<Bytes>| line);
    response.body = Body::Stream(match request.params.stale()? {
        true => lines.boxed(),
        false => lines.take_until(blocking::leaderless(app.leadership.clone())).boxed(),
    });
    Ok(response)
}

/// Encodes the events of a command that match the subscription, if any.
fn encode_matching(command: &CommandEvents, state: &State, subscription: &Subscription) -> Option<Bytes> {
    let cause = if let Some(Event::Cause(cause)) = command.events.last() { *cause } else { Cause::Other };
    // A command may write a job twice, such as its stop and its status. Only the last value was ever visible.
    let mut jobs = BTreeSet::new();
    let newest_first = command.events.iter().rev().filter(|event| match event {
        Event::Job { key, .. } | Event::JobRemoved { key, .. } => jobs.insert(key),
        _ => true,
    });
    let shown = newest_first.filter_map(|event| {
        let Line { topic, key, namespace, filter_keys, .. } =
            Line::of(event).filter(|line| subscription.matches(line))?;
        Some(api::events::Event {
            filter_keys,
            index: command.index,
            key,
            namespace: namespace.to_owned(),
            payload: line::payload(event, state, &subscription.rights)?,
            topic: topic.to_owned(),
            kind: kind::of(event, topic, cause, command.index),
        })
    });
    let mut events: Vec<_> = shown.collect();
    events.reverse();
    if events.is_empty() {
        return None;
    }
    let mut bytes = api::json::to_vec(&Batch { events, index: command.index }, false)
        .inspect_err(|error| tracing::error!(index = command.index, %error, "failed to encode events; the stream lacks them"))
        .ok()?;
    bytes.push(b'\n');
    Some(bytes.into())
}

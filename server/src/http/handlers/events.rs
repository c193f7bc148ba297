//! The handler for `/v1/event/stream`: cluster events as JSON lines.

mod batch;
mod kind;
pub mod line;
pub mod subscription;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use api::events::GAP_HEADER;
use bytes::Bytes;
use futures::StreamExt;
use http::StatusCode;
use tokio::time::{Instant, Interval, MissedTickBehavior};

use crate::http::{HttpApp, blocking};
use app::requests::error::ApiError;
use app::requests::message::{Body, Request, Response};
use batch::Batch;
use subscription::Subscription;
pub(crate) use subscription::checked_topics;

/// Interval between heartbeat lines.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// A stream that has caught up rests this long for each open stream, so that with many of them, events in a row share a
/// write. The most is short, because a stream that falls out of the buffer is closed.
const REST: Duration = Duration::from_micros(50);
const REST_RANGE: std::ops::Range<Duration> = Duration::from_millis(1)..Duration::from_millis(25);
const EMPTY_LINE: Bytes = Bytes::from_static(b"{}\n");

/// A subscriber and its position in the stream.
struct Subscriber {
    app: Arc<HttpApp>,
    subscription: Subscription,
    /// Sequence number of the next command to send.
    number: u64,
    /// The line that is partly sent.
    begun: Option<Batch>,
    /// It has sent a line since its last rest.
    has_sent: bool,
    heartbeats: Interval,
    /// Shared by all open streams, which it thereby counts.
    open: Arc<()>,
}

impl Subscriber {
    /// Returns the next line or a piece of it. Heartbeats stay on schedule even while other events are being filtered out.
    async fn next(&mut self) -> Option<io::Result<Bytes>> {
        loop {
            if let Some(batch) = &mut self.begun {
                let piece = batch.next_piece(&self.app, &self.subscription).await;
                self.begun.take_if(|batch| batch.is_sent);
                self.has_sent = true;
                return Some(piece);
            }
            if self.app.events.newest() < self.number && std::mem::take(&mut self.has_sent) {
                let rest = REST.mul_f64(Arc::strong_count(&self.open) as f64).min(REST_RANGE.end);
                if rest >= REST_RANGE.start {
                    tokio::time::sleep(rest).await;
                }
            }
            let command = tokio::select! {
                biased;
                _ = self.heartbeats.tick() => return Some(Ok(EMPTY_LINE)),
                command = self.app.events.next(self.number) => command?,
            };
            self.number = command.number + 1;
            self.begun = Batch::of(command, &self.subscription);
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
    let mut heartbeats = tokio::time::interval_at(Instant::now() + HEARTBEAT, HEARTBEAT);
    heartbeats.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let subscriber = Box::new(Subscriber {
        app: app.clone(),
        subscription,
        number: first,
        begun: None,
        has_sent: false,
        heartbeats,
        open: app.event_streams.clone(),
    });
    let lines = futures::stream::unfold(subscriber, |mut subscriber| async move {
        Some((subscriber.next().await?, subscriber))
    });
    let mut response = Response::of_json(Bytes::new());
    if index > 0 && app.events.has_lost(index) {
        response = response.with_header(GAP_HEADER, true);
    }
    let lines = futures::stream::iter([Ok(EMPTY_LINE)]).chain(lines);
    response.body = Body::Stream(match request.params.stale()? {
        true => lines.boxed(),
        false => lines.take_until(blocking::leaderless(app.leadership.clone())).boxed(),
    });
    Ok(response)
}

//! One of the operator's URLs, with the backoff of its requests. The URL is a secret, so errors name its key instead.

use std::time::Duration;

use runtime::Backoff;
use serde_json::Value;
use tokio::time::Instant;
use transport::outbound::{Outbound, OutboundError, Request};
use url::Url;

const TIMEOUT: Duration = Duration::from_secs(10);
/// With the pause between two rounds, this gives a request each minute.
const REPEAT_AFTER: Duration = Duration::from_secs(55);
const PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_mins(2));
/// A receiver cannot hold back alerts for longer with `Retry-After`.
const ASKED_PAUSE_MAX: Duration = Duration::from_mins(5);

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("the response has the status {status}")]
    Status { status: http::StatusCode, retry_after: Option<Duration> },
    #[error(transparent)]
    Call(#[from] OutboundError),
}

impl Failure {
    fn asked_pause(&self) -> Duration {
        match self {
            Failure::Status { retry_after: Some(pause), .. } => ASKED_PAUSE_MAX.min(*pause),
            _ => Duration::ZERO,
        }
    }
}

pub(super) struct Endpoint {
    key: &'static str,
    url: Url,
    backoff: Backoff,
    not_before: Instant,
    repeat_at: Instant,
    failure: Option<String>,
}

impl Endpoint {
    /// `None` if the key is not set.
    pub(super) fn new(key: &'static str, url: &str) -> Option<Endpoint> {
        Some(Endpoint {
            key,
            url: url.parse().ok()?,
            backoff: Backoff::new(PAUSES.0, PAUSES.1),
            not_before: Instant::now(),
            repeat_at: Instant::now(),
            failure: None,
        })
    }

    pub(super) fn is_repeat_due(&self) -> bool {
        Instant::now() >= self.repeat_at
    }

    /// Why the last request has failed.
    pub(super) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Posts the body, or sends a GET without one. Returns false if that fails, or if the backoff has not ended.
    pub(super) async fn send(&mut self, body: Option<Value>) -> bool {
        if Instant::now() < self.not_before {
            return false;
        }
        let url = self.url.clone();
        let sent = runtime::task::spawn_blocking(move || request(url, body)).await;
        if let Err(error) = sent.unwrap_or(Err(OutboundError::Invalid.into())) {
            tracing::warn!(key = self.key, %error, "cannot deliver a notification; will retry");
            self.failure =
                Some(format!("The request to server.notifications.{} has failed: {error}", self.key));
            self.not_before = Instant::now() + self.backoff.next_delay().max(error.asked_pause());
            return false;
        }
        self.failure = None;
        self.backoff.reset();
        self.repeat_at = Instant::now() + REPEAT_AFTER;
        true
    }
}

fn request(url: Url, body: Option<Value>) -> Result<(), Failure> {
    let body = body.map(|body| body.to_string());
    let response = Outbound::within(TIMEOUT).send(match &body {
        Some(body) => Request::post(url, "application/json", body),
        None => Request::get(url),
    })?;
    if response.status().is_success() {
        return Ok(());
    }
    Err(Failure::Status { status: response.status(), retry_after: response.retry_after() })
}

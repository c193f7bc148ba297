//! One of the operator's URLs, with the backoff of its requests. The URL is a secret, so errors name its receiver instead.

use std::time::Duration;

use runtime::Backoff;
use serde_json::Value;
use tokio::time::Instant;
use transport::outbound::{Outbound, OutboundError, Request};
use url::Url;

use super::settings::Settings;

const TIMEOUT: Duration = Duration::from_secs(10);
/// With the pause between two rounds, this gives a request each minute.
const REPEAT_AFTER: Duration = Duration::from_secs(55);
const PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_mins(2));
/// A receiver cannot hold back alerts for longer with `Retry-After`.
const ASKED_PAUSE_MAX: Duration = Duration::from_mins(5);
/// Slack takes one message a second.
const BETWEEN_FORMS: Duration = Duration::from_secs(1);
/// The statuses with which a receiver, or a filter before it, refuses what a body holds.
const CONTENT_REFUSALS: [u16; 5] = [400, 403, 406, 413, 422];

#[derive(Clone, Copy)]
pub(super) enum Receiver {
    Slack,
    Alertmanager,
    Heartbeat,
}

impl Receiver {
    pub(super) const ALL: [Receiver; 3] = [Receiver::Slack, Receiver::Alertmanager, Receiver::Heartbeat];

    pub(super) fn name(self) -> &'static str {
        match self {
            Receiver::Slack => "slack",
            Receiver::Alertmanager => "alertmanager",
            Receiver::Heartbeat => "heartbeat",
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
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

    fn is_about_content(&self) -> bool {
        matches!(self, Failure::Status { status, .. } if CONTENT_REFUSALS.contains(&status.as_u16()))
            && self.asked_pause().is_zero()
    }
}

pub(super) struct Endpoint {
    receiver: Receiver,
    /// Names the URL in errors.
    name: String,
    url: Url,
    backoff: Backoff,
    not_before: Instant,
    repeat_at: Instant,
    failure: Option<String>,
}

impl Endpoint {
    /// `None` if the receiver has no URL.
    pub(super) fn new(receiver: Receiver, settings: &Settings) -> Option<Endpoint> {
        let name = match settings.is_of_cluster {
            true => format!("the -{}-url of `drover setup notifications`", receiver.name()),
            false => format!("server.notifications.{}_url", receiver.name()),
        };
        Some(Endpoint {
            receiver,
            name,
            url: settings.url(receiver).parse().ok()?,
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

    /// Posts the bodies of the first of `forms` whose content the receiver does not refuse. Returns false if that fails,
    /// or if the backoff has not ended.
    ///
    /// Each call begins with the first form again. Otherwise a receiver that refuses everything for an hour would then
    /// get only the counts of what it has missed.
    pub(super) async fn post<F: Copy>(&mut self, forms: &[F], bodies: impl Fn(F) -> Vec<Value>) -> bool {
        if Instant::now() < self.not_before {
            return false;
        }
        let mut refused = None;
        for form in forms {
            let bodies = bodies(*form);
            match &refused {
                Some((before, _)) if *before == bodies || bodies.is_empty() => continue,
                Some((_, error)) => {
                    tracing::warn!(receiver = self.receiver.name(), %error, "a notification was refused; sending less");
                    tokio::time::sleep(BETWEEN_FORMS).await;
                }
                None => {}
            }
            match self.post_all(&bodies).await {
                Err(error) if error.is_about_content() => refused = Some((bodies, error)),
                outcome => return self.note(outcome),
            }
        }
        self.note(refused.map_or(Ok(()), |(_, error)| Err(error)))
    }

    /// Sends a GET, unless the backoff has not ended.
    pub(super) async fn ping(&mut self) {
        if Instant::now() >= self.not_before {
            let outcome = self.request(None).await;
            self.note(outcome);
        }
    }

    /// Posts the body, or sends a GET without one.
    pub(super) async fn request(&self, body: Option<Value>) -> Result<(), Failure> {
        let url = self.url.clone();
        let sent = runtime::task::spawn_blocking(move || request(url, body)).await;
        sent.unwrap_or(Err(OutboundError::Invalid.into()))
    }

    /// A body that is refused for its content does not hold back those after it.
    async fn post_all(&self, bodies: &[Value]) -> Result<(), Failure> {
        let mut outcome = Ok(());
        for body in bodies {
            match self.request(Some(body.clone())).await {
                Err(error) if error.is_about_content() => outcome = Err(error),
                sent => sent?,
            }
        }
        outcome
    }

    /// Returns true for a success.
    fn note(&mut self, outcome: Result<(), Failure>) -> bool {
        if let Err(error) = outcome {
            tracing::warn!(receiver = self.receiver.name(), %error, "cannot deliver a notification; will retry");
            self.failure = Some(format!("The request to {} has failed: {error}", self.name));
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

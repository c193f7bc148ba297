//! One of the operator's URLs, with the backoff of its requests. The URL is a secret, so errors name its key instead.

use std::time::Duration;

use runtime::Backoff;
use serde_json::Value;
use tokio::time::Instant;
use url::Url;

use crate::leader::autoscaler::prometheus::without_login;

const TIMEOUT: Duration = Duration::from_secs(10);
/// With the pause between two rounds, this gives a request each minute.
const REPEAT_AFTER: Duration = Duration::from_secs(55);
const PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_mins(2));

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("the response has the status {0}")]
    Status(http::StatusCode),
    #[error(transparent)]
    Proxy(#[from] cloud::CloudError),
    #[error(transparent)]
    Network(ureq::Error),
    #[error("the request or its response is not valid HTTP")]
    Invalid,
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
        let sent = runtime::task::spawn_blocking(move || request(&url, body)).await;
        if let Err(error) = sent.unwrap_or(Err(Failure::Invalid)) {
            tracing::warn!(key = self.key, %error, "cannot deliver a notification; will retry");
            self.failure =
                Some(format!("The request to server.notifications.{} has failed: {error}", self.key));
            self.not_before = Instant::now() + self.backoff.next_delay();
            return false;
        }
        self.failure = None;
        self.backoff.reset();
        self.repeat_at = Instant::now() + REPEAT_AFTER;
        true
    }
}

fn request(url: &Url, body: Option<Value>) -> Result<(), Failure> {
    use ureq::Error::{ConnectProxyFailed, ConnectionFailed, HostNotFound, Io, Timeout, Tls};
    let settings =
        cloud::client_settings(url, false)?.timeout_global(Some(TIMEOUT)).http_status_as_error(false);
    let agent = ureq::Agent::from(settings.build());
    let (address, login) = without_login(url.as_str());
    let mut request = http::Request::builder().uri(address);
    if let Some(login) = login {
        request = request.header("authorization", login);
    }
    let response = match body {
        Some(body) => {
            let post = request.method("POST").header("content-type", "application/json");
            post.body(body.to_string()).map(|post| agent.run(post))
        }
        None => request.body(()).map(|get| agent.run(get)),
    };
    match response {
        Ok(Ok(response)) if response.status().is_success() => Ok(()),
        Ok(Ok(response)) => Err(Failure::Status(response.status())),
        Ok(Err(
            error @ (ConnectProxyFailed(_) | ConnectionFailed | HostNotFound | Io(_) | Timeout(_) | Tls(_)),
        )) => Err(Failure::Network(error)),
        // The other errors may quote the URL.
        _ => Err(Failure::Invalid),
    }
}

//! An HTTP client that distinguishes three outcomes: answered, not sent, and unknown.

use std::time::Duration;

use reqwest::Method;
use serde_json::Value;

/// Longer than an election; a server that hangs does not hold a worker for ever.
const TIMEOUT: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// An HTTP client. Clones share connections.
#[derive(Clone)]
pub struct Http(reqwest::Client);

/// An HTTP response.
#[derive(Debug, Clone)]
pub struct Answer {
    pub status: u16,
    /// `X-Nomad-Index`, where there is one.
    pub index: Option<u64>,
    /// `X-Nomad-KnownLeader`, where there is one.
    pub known_leader: Option<bool>,
    /// `X-Nomad-LastContact`, ms.
    pub last_contact: Option<u64>,
    /// The body; a string where it is not JSON.
    pub body: Value,
}

/// Why there is no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// The request was never sent.
    NotSent,
    /// The request was sent, but its outcome is unknown.
    Unknown,
}

impl Http {
    /// A client with a short timeout.
    ///
    /// # Errors
    /// If reqwest cannot initialize TLS or the resolver, although neither is used.
    pub fn new() -> anyhow::Result<Http> {
        Ok(Http(reqwest::Client::builder().connect_timeout(CONNECT_TIMEOUT).timeout(TIMEOUT).build()?))
    }

    /// Sends a request with an optional body.
    ///
    /// # Errors
    /// [`Failure`] says whether it may have happened.
    pub async fn ask(&self, method: Method, url: String, body: Option<&Value>) -> Result<Answer, Failure> {
        self.ask_within(TIMEOUT, method, url, body).await
    }

    /// Sends a GET.
    ///
    /// # Errors
    /// As [`Http::ask`].
    pub async fn get(&self, url: String) -> Result<Answer, Failure> {
        self.ask(Method::GET, url, None).await
    }

    /// Like [`Http::ask`], with a custom timeout.
    ///
    /// # Errors
    /// As [`Http::ask`].
    pub async fn ask_within(
        &self,
        timeout: Duration,
        method: Method,
        url: String,
        body: Option<&Value>,
    ) -> Result<Answer, Failure> {
        let mut request = self.0.request(method, url).timeout(timeout);
        if let Some(body) = body {
            request = request.json(body);
        }
        let failure = |error: reqwest::Error| match error.is_connect() {
            true => Failure::NotSent,
            false => Failure::Unknown,
        };
        let answer = request.send().await.map_err(failure)?;
        let status = answer.status().as_u16();
        let header = |name: &str| answer.headers().get(name).and_then(|value| value.to_str().ok());
        let index = header("x-nomad-index").and_then(|text| text.parse().ok());
        let known_leader = header("x-nomad-knownleader").and_then(|text| text.parse().ok());
        let last_contact = header("x-nomad-lastcontact").and_then(|text| text.parse().ok());
        let text = answer.text().await.map_err(|_cut_short| Failure::Unknown)?;
        let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
        Ok(Answer { status, index, known_leader, last_contact, body })
    }
}

impl Answer {
    /// Whether the request succeeded.
    pub fn ok(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// A number of the body, 0 where it is missing.
    pub fn number(&self, name: &str) -> u64 {
        self.body[name].as_u64().unwrap_or(0)
    }
}

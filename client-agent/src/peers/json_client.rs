//! An HTTP client for the JSON APIs of Consul and Vault. It follows no redirect, because requests carry tokens.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method, Request, Response};
use http_body_util::{BodyExt, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use runtime::cause::innermost;
use serde_json::Value;
use transport::{ClientTls, Connector};

/// The time limit of a request that does not block.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const ANSWER_BYTES_MAX: usize = 32 << 20;

#[derive(Clone)]
pub(crate) struct JsonClient {
    http: Client<Connector, Full<Bytes>>,
    base: String,
}

pub(crate) struct JsonResponse {
    pub(crate) headers: HeaderMap,
    /// Null for an empty body and for the status 404.
    pub(crate) body: Value,
}

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Failure {
    pub(crate) message: String,
    /// The other side has refused the request itself, so repeating it will not help.
    pub(crate) refused: bool,
}

impl JsonClient {
    /// The error says why the URL cannot be used. The TLS files are read for each connection.
    pub(crate) fn new(url: &str, tls: ClientTls) -> Result<Self, String> {
        let (socket, base) = match url.split_once("://") {
            Some(("unix", socket)) => (Some(socket.to_owned()), "http://localhost"),
            Some(("http" | "https", _)) => (None, url.trim_end_matches('/')),
            _ => return Err(format!("address {url:?} must begin with http://, https:// or unix://")),
        };
        let http =
            Client::builder(TokioExecutor::new()).build(Connector { tls, socket, timeout: CONNECT_TIMEOUT });
        Ok(JsonClient { http, base: base.to_owned() })
    }

    pub(crate) fn has_tls(&self) -> bool {
        self.base.starts_with("https:")
    }

    /// Gets a path below `/v1/`, or puts `body` there. Headers with an empty value are left out. A failure's message
    /// has the URL, the status and the start of the answer.
    pub(crate) async fn send(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
        limit: Duration,
    ) -> Result<JsonResponse, Failure> {
        self.request(if body.is_some() { Method::PUT } else { Method::GET }, path, headers, body, limit).await
    }

    /// Like [`JsonClient::send`], for the few routes that take only this method.
    pub(crate) async fn post(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: &Value,
        limit: Duration,
    ) -> Result<JsonResponse, Failure> {
        self.request(Method::POST, path, headers, Some(body), limit).await
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
        limit: Duration,
    ) -> Result<JsonResponse, Failure> {
        let url = format!("{}/v1/{}", self.base, path.replace(' ', "%20"));
        let failure =
            |why: &dyn std::fmt::Display| Failure { message: format!("{url}: {why}"), refused: false };
        let exchanged = tokio::time::timeout(limit, self.exchange(method, &url, headers, body))
            .await
            .map_err(|why| failure(&why))?;
        let (head, bytes) = exchanged.map_err(|error| failure(innermost(&*error)))?.into_parts();
        let body = match head.status.as_u16() {
            200..300 if !bytes.is_empty() => {
                serde_json::from_slice(&bytes).map_err(|_| failure(&"the answer is not JSON"))?
            }
            200..300 | 404 => Value::Null,
            status => {
                let why = format!(
                    "Code: {status}. {}",
                    String::from_utf8_lossy(&bytes[..bytes.len().min(500)]).trim()
                );
                return Err(Failure { refused: matches!(status, 400..=405), ..failure(&why) });
            }
        };
        Ok(JsonResponse { headers: head.headers, body })
    }

    /// The answer as it is, with any status and after any time. `target` begins with a slash.
    pub(crate) async fn relay(
        &self,
        method: Method,
        target: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
    ) -> Result<http::Response<bytes::Bytes>, String> {
        self.exchange(method, &format!("{}{target}", self.base), headers, body)
            .await
            .map_err(|error| innermost(&*error).to_string())
    }

    /// What the other side answers to `GET /`, with any status. `None` if it does not answer.
    pub(crate) async fn front_page(&self, limit: Duration) -> Option<Bytes> {
        let url = format!("{}/", self.base);
        Some(
            tokio::time::timeout(limit, self.exchange(Method::GET, &url, &[], None))
                .await
                .ok()?
                .ok()?
                .into_body(),
        )
    }

    async fn exchange(
        &self,
        method: Method,
        url: &str,
        headers: &[(&str, &str)],
        body: Option<&Value>,
    ) -> Result<Response<Bytes>, Box<dyn Error + Send + Sync>> {
        let mut request = Request::builder().method(method).uri(url);
        if body.is_some() {
            request = request.header("content-type", "application/json");
        }
        for (name, value) in headers.iter().filter(|(_, value)| !value.is_empty()) {
            request = request.header(*name, *value);
        }
        let request = request.body(body.map(Value::to_string).unwrap_or_default().into())?;
        let (head, body) = self.http.request(request).await?.into_parts();
        Ok(Response::from_parts(head, Limited::new(body, ANSWER_BYTES_MAX).collect().await?.to_bytes()))
    }
}

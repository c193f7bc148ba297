//! The commands' HTTP client. Its errors use the wording of Go's client, because scripts match on them.
//!
//! The address may be a comma-separated list, tried in order. Each is HTTP, HTTPS or a Unix socket. Connection time and
//! response size are limited. Request duration is not, because of blocking queries and log streams.

mod address;
mod agents;
mod busy;
mod error;
mod escape;
mod outage;
mod oversize;
mod raw;
mod request;
mod socket;
mod whole;

pub(crate) use agents::ADDRESSES_MAX;
pub use error::HttpError;
pub use escape::path_segment;
pub(crate) use outage::Outage;
pub use raw::{Answer, Request};
pub use socket::Socket;
pub use whole::Whole;

use crate::args::Connection;
use crate::frames::{Frame, Frames};
use agents::{Agent, Agents};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{Stream, StreamExt, TryStreamExt};
use http::{HeaderMap, HeaderValue, Method};
use http_body_util::BodyExt;
use model::ErrorCode;
use request::Response;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sorting::SliceOrder;

/// Maximum size of a buffered response in bytes.
const BODY_LIMIT: usize = 256 * 1024 * 1024;

/// A client of the API. Cheap to clone.
#[derive(Debug, Clone)]
pub struct ApiClient {
    headers: Vec<(&'static str, String)>,
    agents: Agents,
    connection: Connection,
    is_patient: bool,
}

/// Query metadata from the response headers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Meta {
    /// `X-Nomad-Index`, for the next blocking query.
    pub index: u64,
    /// `X-Nomad-KnownLeader`.
    pub known_leader: bool,
    /// `X-Nomad-LastContact`: milliseconds since the responding server last heard from a leader.
    pub last_contact: u64,
    /// `X-Nomad-NextToken`; empty on the last page.
    pub next_token: String,
    /// `X-Drover-Detail`: what a server says beside an answer whose body is Nomad's.
    pub detail: String,
}

/// Query parameters. The connection's region and namespace are added unless present.
pub type Query<'a> = &'a [(&'a str, &'a str)];

/// The body of a request, if it has one, or why it could not be encoded.
type JsonBody = Option<serde_json::Result<Vec<u8>>>;

impl ApiClient {
    /// A client for a connection. Does not connect yet.
    pub fn new(connection: Connection) -> Result<ApiClient, HttpError> {
        Ok(ApiClient {
            headers: Vec::new(),
            agents: Agents::parse(&connection.address, &connection.tls)?,
            connection,
            is_patient: false,
        })
    }

    /// A client for the agent at `ip:port` that ignores the user's environment.
    pub fn at(listening: &str) -> Result<ApiClient, HttpError> {
        ApiClient::new(Connection { address: format!("http://{listening}"), ..Connection::default() })
    }

    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Makes the first agent that responds the current one.
    pub(crate) async fn find_agent(&self) -> Result<(), HttpError> {
        match self.bytes("/v1/status/peers", &[]).await {
            Ok(_) | Err(HttpError::Status { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// The address of the agent that has responded last, or else the first one.
    pub(crate) fn current_address(&self) -> &str {
        let at = self.agents.in_turn().next().map_or(0, |(at, _)| at);
        self.connection.address.split(',').nth(at).unwrap_or_default().trim()
    }

    /// A copy of this client for another namespace.
    pub fn in_namespace(&self, namespace: &str) -> ApiClient {
        let connection = Connection { namespace: namespace.to_owned(), ..self.connection.clone() };
        ApiClient { connection, ..self.clone() }
    }

    /// A copy of this client for another region.
    pub fn in_region(&self, region: &str) -> ApiClient {
        let connection = Connection { region: region.to_owned(), ..self.connection.clone() };
        ApiClient { connection, ..self.clone() }
    }

    /// The same client, which repeats a read while the servers are away or does not. No write is ever repeated.
    pub fn patient(&self, is_patient: bool) -> ApiClient {
        ApiClient { is_patient, ..self.clone() }
    }

    /// Sends a GET and parses the JSON response. `path` starts with `/v1/`; escape its segments with `path_segment`.
    pub async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<(T, Meta), HttpError> {
        self.json(Method::GET, path, query, None).await
    }

    /// Sends a GET and decodes an API type. Null and missing fields get their defaults.
    pub async fn get_typed<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<(T, Meta), HttpError> {
        typed(self.get(path, query).await?)
    }

    /// PUT with a JSON body.
    pub async fn put<B: Serialize, T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
        body: &B,
    ) -> Result<(T, Meta), HttpError> {
        typed(self.json(Method::PUT, path, query, Some(serde_json::to_vec(body))).await?)
    }

    pub async fn delete<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<(T, Meta), HttpError> {
        typed(self.json(Method::DELETE, path, query, None).await?)
    }

    /// DELETE with a JSON body.
    pub async fn delete_with<B: Serialize, T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query<'_>,
        body: &B,
    ) -> Result<(T, Meta), HttpError> {
        typed(self.json(Method::DELETE, path, query, Some(serde_json::to_vec(body))).await?)
    }

    /// The same client with one more header in every request.
    pub fn with_header(mut self, name: &'static str, value: &str) -> ApiClient {
        self.headers.push((name, value.to_owned()));
        self
    }

    /// Sends a GET and returns the raw body.
    pub async fn bytes(&self, path: &str, query: Query<'_>) -> Result<Vec<u8>, HttpError> {
        Ok(self.exchange(Method::GET, path, query, None).await?.0)
    }

    /// Sends a GET and streams the body, for logs and events.
    pub async fn stream(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<impl Stream<Item = Result<Vec<u8>, HttpError>> + use<>, HttpError> {
        Ok(self.download(path, query).await?.1)
    }

    /// Like [`ApiClient::stream`], with the response's headers.
    pub async fn download(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<(HeaderMap, impl Stream<Item = Result<Vec<u8>, HttpError>> + use<>), HttpError> {
        let (response, call) = self.send(Method::GET, path, query, None).await?;
        let (headers, chunks) = (response.headers().clone(), response.into_data_stream());
        Ok((headers, chunks.map(move |chunk| chunk.map(|bytes| bytes.to_vec()).map_err(|e| call.broken(&e)))))
    }

    /// Sends a GET and streams the frames of a file or a log. Unlike plain text, they have heartbeats, which keep a proxy
    /// from closing an idle stream.
    pub async fn frames(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<BoxStream<'static, Result<Frame, HttpError>>, HttpError> {
        let mut decoder = Frames::default();
        let decoded = self.stream(path, query).await?.map(move |chunk| {
            let frames = decoder.push(&chunk?).map_err(|reason| HttpError::Body { reason })?;
            Ok(futures::stream::iter(frames).map(Ok))
        });
        Ok(decoded.try_flatten().boxed())
    }

    async fn json<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        query: Query<'_>,
        body: JsonBody,
    ) -> Result<(T, Meta), HttpError> {
        let (bytes, meta) = self.exchange(method, path, query, body).await?;
        // Some writes return an empty body; `()` and `Option` accept null.
        let text: &[u8] = if bytes.is_empty() { b"null" } else { &bytes };
        api::json::check_answer(text).map_err(|e| HttpError::Decode { reason: e.to_string() })?;
        let value = serde_json::from_slice(text).map_err(|e| HttpError::Decode { reason: e.to_string() })?;
        Ok((value, meta))
    }

    /// Boxed and not generic, or the whole request would be compiled into every command.
    fn exchange<'a>(
        &'a self,
        method: Method,
        path: &'a str,
        query: Query<'a>,
        mut body: JsonBody,
    ) -> BoxFuture<'a, Result<(Vec<u8>, Meta), HttpError>> {
        Box::pin(async move {
            let mut outage = Outage::tolerated(self.is_patient && method == Method::GET);
            loop {
                let attempt = async {
                    let (response, call) = self.send(method.clone(), path, query, body.take()).await?;
                    let meta = meta(&response);
                    Ok((read(response, &call).await?, meta))
                };
                match attempt.await {
                    Err(error) => outage.wait(error).await?,
                    answer => return answer,
                }
            }
        })
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        query: Query<'_>,
        body: JsonBody,
    ) -> Result<(Response, Call), HttpError> {
        let (mut headers, mut bytes) = (HeaderMap::new(), Vec::new());
        if let Some(body) = body {
            headers.insert(http::header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
            bytes = body.map_err(|error| HttpError::Request {
                method: method.to_string(),
                url: self.url(path, query),
                reason: error.to_string(),
            })?;
        }
        let mut bytes = bytes::Bytes::from(bytes);
        let (response, call) = loop {
            let url = |agent: &Agent| self.url_at(agent, path, query);
            let (response, call) = self.ask(method.clone(), url, headers.clone(), bytes.clone()).await?;
            let is_too_large = response.status() == http::StatusCode::PAYLOAD_TOO_LARGE;
            match is_too_large.then(|| oversize::smaller(&bytes)).flatten() {
                Some(smaller) => bytes = smaller.into(),
                None => break (response, call),
            }
        };
        let status = response.status();
        if status.is_success() {
            return Ok((response, call));
        }
        let detail = response.headers().get(api::acl::DETAIL_HEADER).and_then(|detail| detail.to_str().ok());
        let detail = detail.map(|detail| format!("\n\t* {detail}")).unwrap_or_default();
        let named = response.headers().get(ErrorCode::HEADER).cloned();
        let body = String::from_utf8_lossy(&read(response, &call).await?).trim().to_owned();
        let kind = ErrorCode::of(named, &body);
        Err(HttpError::Status { code: status.as_u16(), kind, body: body + &detail })
    }

    /// Builds a URL. Adds the connection's parameters unless present and sorts all by name, as Go does.
    pub fn url(&self, path: &str, query: Query<'_>) -> String {
        self.url_at(self.agents.current(), path, query)
    }

    fn url_at(&self, agent: &Agent, path: &str, query: Query<'_>) -> String {
        let mut parameters: Vec<(&str, &str)> = query.to_vec();
        for (name, value) in [("region", &self.connection.region), ("namespace", &self.connection.namespace)]
        {
            if !value.is_empty() && !parameters.iter().any(|(given, _)| *given == name) {
                parameters.push((name, value));
            }
        }
        parameters.order_by_key(|(name, _)| *name);
        let encoded: Vec<String> = parameters
            .iter()
            .map(|(name, value)| format!("{}={}", escape::query_word(name), escape::query_word(value)))
            .collect();
        let mark = if encoded.is_empty() { "" } else { "?" };
        format!("{}{path}{mark}{}", agent.address.base(), encoded.join("&"))
    }
}

/// Identifies a request in error messages.
struct Call {
    method: Method,
    url: String,
    host: String,
}

impl Call {
    fn failed(&self, reason: String) -> HttpError {
        HttpError::Request { method: self.method.to_string(), url: self.url.clone(), reason }
    }

    fn unsent(&self, error: &(dyn std::error::Error + 'static)) -> HttpError {
        self.failed(error::dial(error, &self.host))
    }

    fn broken(&self, error: &(dyn std::error::Error + 'static)) -> HttpError {
        HttpError::Body { reason: runtime::cause::innermost(error).to_string() }
    }
}

/// Null and missing fields get their defaults.
fn typed<T: DeserializeOwned>((value, meta): (serde_json::Value, Meta)) -> Result<(T, Meta), HttpError> {
    Ok((api::json::from_value(&value).map_err(|e| HttpError::Decode { reason: e.to_string() })?, meta))
}

fn meta(response: &Response) -> Meta {
    let header =
        |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    Meta {
        index: header("X-Nomad-Index").parse().unwrap_or(0),
        known_leader: header("X-Nomad-KnownLeader") == "true",
        last_contact: header("X-Nomad-LastContact").parse().unwrap_or(0),
        next_token: header("X-Nomad-NextToken").to_owned(),
        detail: header(api::acl::DETAIL_HEADER).to_owned(),
    }
}

async fn read(response: Response, call: &Call) -> Result<Vec<u8>, HttpError> {
    let (mut chunks, mut body) = (response.into_data_stream(), Vec::new());
    while let Some(chunk) = chunks.next().await.transpose().map_err(|e| call.broken(&e))? {
        if body.len() + chunk.len() > BODY_LIMIT {
            return Err(HttpError::Body { reason: format!("response is larger than {BODY_LIMIT} bytes") });
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

#[cfg(test)]
mod tests;

//! HTTP requests and responses, independent of axum and tonic.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};

use api::query::Params;
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use model::ErrorCode;
use model::id::{DEFAULT_NAMESPACE, RolloutId};
use serde::{Deserialize, Serialize};

use super::answer_memory::{Account, AnswerMemory, CountedBuffer, CountedText, Held};
use super::caller::{Caller, Identity};
use super::error::ApiError;
use super::upload::Upload;

/// A request, received directly or forwarded.
#[derive(Debug, Clone)]
pub struct Request {
    pub method: Method,
    /// Path as it was sent, percent-encoded.
    pub path: String,
    pub query: String,
    /// Those of `query`, with the namespace, the region and the idempotency token that the body names.
    pub params: Params,
    pub headers: HeaderMap,
    pub body: Bytes,
    /// Replaces `body` when that is too large for memory.
    pub upload: Option<Upload>,
    /// Number of servers that have forwarded the request.
    pub hops: u32,
    /// Set if the request has come from another region.
    pub crossing: Option<Box<Crossing>>,
    /// `None` for a request that this agent makes for itself.
    pub origin: Option<Origin>,
    /// Has no rights until the router has checked the token.
    pub caller: Caller,
    /// The capabilities in the rule of the request's route.
    pub needs: &'static [acl::Capability],
    /// The router sets it if the response may be refused for lack of memory.
    pub budget: Option<Arc<AnswerMemory>>,
}

/// What a request carries from one region to another.
#[derive(Debug, Clone, Default)]
pub struct Crossing {
    /// The region that it is meant for.
    pub region: String,
    /// How often it has changed regions, this time included.
    pub count: u32,
    /// Set if it is about this region's copy of a multiregion job alone.
    pub order: Option<CopyOrder>,
}

/// What a region is to do about its own copy of the job in a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CopyOrder {
    /// Say whether the copy would be accepted, and write nothing. `as_new` refuses it if the region has the job.
    Check { as_new: bool },
    /// Register the copy if the job still has the index that the check found. A nil rollout makes no new version.
    Register { rollout: RolloutId, version: u64, enforce_index: u64 },
    /// Stop the job, if it is a multiregion job there.
    Stop,
}

/// Where a request came from.
#[derive(Debug, Clone, Copy)]
pub enum Origin {
    /// A connection to this agent's HTTP port.
    Direct { remote: SocketAddr, local: SocketAddr },
    /// The client agent, or the server of another region, at this address forwarded it.
    ClientAgent(IpAddr),
}

impl Origin {
    pub fn ip(self) -> IpAddr {
        match self {
            Origin::Direct { remote, .. } => remote.ip(),
            Origin::ClientAgent(ip) => ip,
        }
    }
}

pub enum Body {
    Full(Bytes),
    Stream(BoxStream<'static, io::Result<Bytes>>),
}

pub struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Body,
    /// Set if other responses have the same body, which must then not be replaced.
    pub shared_gzip: Option<SharedGzip>,
    /// For a stream: the bytes that its source keeps while the caller reads nothing.
    pub buffered: usize,
    /// Set once the answer counts in the server's budget.
    pub held: Option<Held>,
}

/// The compressed form of a body, made by the first response that needs it; `None` if that failed.
pub type SharedGzip = Arc<OnceLock<Option<Bytes>>>;

impl Request {
    pub fn new(method: Method, target: &str, headers: HeaderMap, body: Bytes, hops: u32) -> Self {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let params = Params::parse(query);
        let (path, query) = (path.to_owned(), query.to_owned());
        Request {
            method,
            path,
            query,
            params,
            headers,
            body,
            upload: None,
            hops,
            crossing: None,
            origin: None,
            caller: Caller::default(),
            needs: &[],
            budget: None,
        }
    }

    /// Where the response is counted.
    pub fn account(&self) -> Account {
        self.budget.as_ref().map_or(Account::UNCOUNTED, |memory| Account::new(memory, self.caller.team()))
    }

    /// A response with JSON in the form that the request has asked for, or the budget's refusal.
    pub fn respond(&self, value: &impl Serialize) -> Response {
        self.account().respond(value, self.params.pretty())
    }

    /// How often the request has gone from one region to another.
    pub fn crossings(&self) -> u32 {
        self.crossing.as_ref().map_or(0, |crossing| crossing.count)
    }

    pub fn copy_order(&self) -> Option<CopyOrder> {
        self.crossing.as_ref()?.order
    }

    /// Path and query as they were sent.
    pub fn target(&self) -> String {
        if self.query.is_empty() { self.path.clone() } else { format!("{}?{}", self.path, self.query) }
    }

    /// A parameter of the query; empty when it is missing.
    pub fn param(&self, name: &str) -> &str {
        self.params.get(name).unwrap_or_default()
    }

    /// The token's secret from `X-Nomad-Token`, or else from `Authorization: Bearer`; empty if there is none.
    pub fn secret(&self) -> &str {
        // A token that is not text must be refused, and not taken for none.
        fn text(value: &HeaderValue) -> &str {
            value.to_str().unwrap_or("?").trim()
        }
        let bearer = || {
            let (scheme, secret) = text(self.headers.get(http::header::AUTHORIZATION)?).split_once(' ')?;
            scheme.eq_ignore_ascii_case("bearer").then_some(secret.trim())
        };
        self.headers
            .get("x-nomad-token")
            .map(text)
            .filter(|secret| !secret.is_empty())
            .or_else(bearer)
            .unwrap_or_default()
    }

    /// True if this request may show or change an object of the namespace.
    pub fn allows(&self, namespace: &str) -> bool {
        // A rule admits an agent or a server only to the one object in the path.
        self.caller.rights.namespace(namespace, self.needs)
            || matches!(self.caller.identity, Identity::Agent { .. } | Identity::Server { .. })
    }

    /// True if an object of `namespace` belongs in a list of `asked`, which may be `*`.
    pub fn lists(&self, asked: &str, namespace: &str) -> bool {
        (asked == "*" || asked == namespace) && self.allows(namespace)
    }

    /// The namespace that the query or the body names.
    pub fn namespace(&self) -> Option<&str> {
        self.params.get("namespace").filter(|namespace| !namespace.is_empty())
    }
}

impl Body {
    /// Reads a stream to its end.
    pub async fn whole(self) -> Result<Bytes, ApiError> {
        Ok(self.counted(&Account::UNCOUNTED).await?.bytes)
    }

    /// The same within a budget.
    pub async fn counted(self, account: &Account) -> Result<CountedText, ApiError> {
        let mut parts = match self {
            Body::Full(body) => return account.hold(body),
            Body::Stream(parts) => parts,
        };
        let mut buffer = CountedBuffer::new(account);
        while let Some(part) = parts.next().await {
            buffer.push(&part.map_err(|error| ApiError::Internal(error.to_string()))?)?;
        }
        buffer.finish()
    }
}

impl Response {
    pub fn empty(status: StatusCode) -> Self {
        Response {
            status,
            headers: HeaderMap::new(),
            body: Body::Full(Bytes::new()),
            shared_gzip: None,
            buffered: 0,
            held: None,
        }
    }

    /// An empty response that carries only the index of a write.
    pub fn written(index: u64) -> Self {
        Response::empty(StatusCode::OK).with_header("x-nomad-index", index)
    }

    /// A plain-text response, as used for errors.
    pub fn text(status: StatusCode, text: impl Into<String>) -> Self {
        Response::typed(status, "text/plain; charset=utf-8", Bytes::from(text.into()))
    }

    pub fn typed(status: StatusCode, content_type: &str, body: Bytes) -> Self {
        let mut response = Response::empty(status);
        if let Some(value) = HeaderValue::from_str(content_type).ok().filter(|value| !value.is_empty()) {
            response.headers.insert(CONTENT_TYPE, value);
        }
        response.body = Body::Full(body);
        response
    }

    /// A response whose body is JSON already.
    pub fn of_json(body: Bytes) -> Self {
        let mut headers = HeaderMap::with_capacity(6);
        headers.insert(CONTENT_TYPE, const { HeaderValue::from_static("application/json") });
        Response { headers, body: Body::Full(body), ..Response::empty(StatusCode::OK) }
    }

    /// The code of an answer that is an error.
    pub fn error_code(&self) -> ErrorCode {
        let text = match &self.body {
            Body::Full(text) => str::from_utf8(text).unwrap_or_default(),
            Body::Stream(_) => "",
        };
        ErrorCode::of(self.headers.get(ErrorCode::HEADER), text)
    }

    /// A second response with the same whole body, which is compressed once for both. `None` for a stream.
    pub fn twin(&mut self) -> Option<Response> {
        let Body::Full(body) = &self.body else { return None };
        Some(Response {
            headers: self.headers.clone(),
            body: Body::Full(body.clone()),
            shared_gzip: Some(self.shared_gzip.get_or_insert_default().clone()),
            held: self.held.clone(),
            ..Response::empty(self.status)
        })
    }

    pub fn with_header(mut self, name: &'static str, value: impl ToString) -> Self {
        if let Ok(value) = HeaderValue::from_str(&value.to_string()) {
            self.headers.insert(name, value);
        }
        self
    }
}

pub fn namespace_or_default(namespace: Option<&str>) -> &str {
    namespace.filter(|namespace| !namespace.is_empty()).unwrap_or(DEFAULT_NAMESPACE)
}

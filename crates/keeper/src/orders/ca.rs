//! Carries the ACME library's requests over the client for calls that leave the cluster, which knows the machine's proxy.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::StatusCode;
use http_body_util::BodyExt;
use instant_acme::{Account, AccountBuilder, BodyWrapper, BytesResponse, HttpClient, Problem};
use model::ingress::Settings;
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use transport::certificate::Damage;
use transport::outbound::{Body, Outbound, Request};

use crate::variables::VariableError;

const TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_BYTES_MAX: u64 = 1 << 20;

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[derive(Debug, thiserror::Error)]
pub(super) enum OrderError {
    #[error("{}: {}", kind(.0), without_tokens(.0.detail.as_deref().unwrap_or("the CA names no cause")))]
    Refused(Box<Problem>),
    #[error(
        "cannot talk to the CA, which -acme-directory and -acme-ca-file of `drover setup ingress` name: {0}"
    )]
    Protocol(instant_acme::Error),
    #[error("the CA has not finished the order in time")]
    Late,
    #[error("the CA offers no HTTP-01 challenge")]
    NoChallenge,
    #[error("the CA has called the order invalid, and names no cause")]
    Invalid,
    #[error("the CA has sent a certificate that cannot be used: {0}")]
    Damaged(#[from] Damage),
    #[error("the CA has sent a certificate that is due or has expired by this node's clock")]
    Expired,
    #[error(transparent)]
    Variable(#[from] VariableError),
}

impl From<instant_acme::Error> for OrderError {
    fn from(error: instant_acme::Error) -> Self {
        match error {
            instant_acme::Error::Api(problem) => OrderError::Refused(Box::new(problem)),
            instant_acme::Error::Timeout(_) => OrderError::Late,
            other => OrderError::Protocol(other),
        }
    }
}

/// Such as `rateLimited`.
pub(super) fn kind(problem: &Problem) -> &str {
    problem.r#type.as_deref().and_then(|name| name.rsplit(':').next()).unwrap_or("error")
}

/// Awaits a call of the library, and makes it again while the CA refuses its nonce. The CA has then done nothing, and
/// the library gives up after three refusals.
macro_rules! with_fresh_nonce {
    ($call:expr) => {{
        let mut tries_left = 5;
        loop {
            tries_left -= 1;
            match $call.await {
                Err(instant_acme::Error::Api(problem))
                    if tries_left > 0 && $crate::orders::ca::kind(&problem) == "badNonce" => {}
                outcome => break outcome,
            }
        }
    }};
}
pub(super) use with_fresh_nonce;

/// Each attempt has another token, which would make the same failure look new.
fn without_tokens(detail: &str) -> String {
    let mut parts = detail.split("/.well-known/acme-challenge/");
    let first = parts.next().unwrap_or_default();
    let is_token = |character: char| character.is_ascii_alphanumeric() || "-_".contains(character);
    std::iter::once(first).chain(parts.map(|part| part.trim_start_matches(is_token))).collect()
}

/// The way to the CA for one order.
#[derive(Clone)]
pub(super) struct Ca(Arc<Inner>);

struct Inner {
    settings: Settings,
    client: Outbound,
    retry_after: Mutex<Option<Duration>>,
}

impl Ca {
    pub(super) fn new(settings: &Settings) -> Ca {
        let mut client = Outbound::within(TIMEOUT);
        if !settings.ca_pem.is_empty() {
            client = client.trusting(&Vec::from_iter(
                CertificateDer::pem_slice_iter(settings.ca_pem.as_bytes()).flatten(),
            ));
        }
        Ca(Arc::new(Inner { settings: settings.clone(), client, retry_after: Mutex::default() }))
    }

    pub(super) fn settings(&self) -> &Settings {
        &self.0.settings
    }

    pub(super) fn accounts(&self) -> AccountBuilder {
        Account::builder_with_http(Box::new(self.clone()))
    }

    /// The pause that the CA has asked for when it last refused a request.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        *self.0.retry_after.lock()
    }
}

impl HttpClient for Ca {
    fn request(
        &self,
        request: http::Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, instant_acme::Error>> {
        let inner = Arc::clone(&self.0);
        let send = async move {
            let (head, body) = request.into_parts();
            let body = String::from_utf8(body.collect().await?.to_bytes().into())?;
            runtime::task::spawn_blocking(move || inner.send(&head, &body)).await?
        };
        Box::pin(async move { send.await.map_err(instant_acme::Error::Other) })
    }
}

impl Inner {
    fn send(&self, head: &http::request::Parts, body: &str) -> Result<BytesResponse, Failure> {
        let body = if head.method == http::Method::POST { Body::Text(body) } else { Body::None };
        let mut request = Request::new(head.method.clone(), head.uri.to_string().parse()?, body);
        if let Some(content_type) = head.headers.get(http::header::CONTENT_TYPE) {
            request = request.header("content-type", content_type.to_str()?);
        }
        let response = self.client.send(request)?;
        let (status, headers) = (response.status(), response.headers().clone());
        if matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            *self.retry_after.lock() = response.retry_after();
        }
        let body = Bytes::from(response.bytes(RESPONSE_BYTES_MAX)?);
        // The library would report only that it cannot parse the page of a gateway, or a refused directory.
        let is_problem = head.method == http::Method::POST && body.trim_ascii_start().starts_with(b"{");
        if !status.is_success() && !is_problem {
            return Err(format!("it responds with {status}").into());
        }
        let (mut parts, ()) = http::Response::new(()).into_parts();
        (parts.status, parts.headers) = (status, headers);
        Ok(BytesResponse { parts, body: Box::new(body) })
    }
}

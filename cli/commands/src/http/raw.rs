//! Arbitrary requests with unparsed responses, for `operator api` and snapshots.

use super::{ApiClient, HttpError, read};
use http::{HeaderMap, HeaderName, HeaderValue, Method};

/// A request that the caller specifies in full.
#[derive(Debug, Clone)]
pub struct Request {
    pub method: String,
    /// The whole URL, with its parameters.
    pub url: String,
    /// These override the client's headers.
    pub headers: Vec<(String, String)>,
    pub body: Option<Vec<u8>>,
}

/// An unparsed response with any status.
#[derive(Debug, Clone)]
pub struct Answer {
    /// `HTTP/1.1 200 OK`.
    pub status: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl ApiClient {
    /// Sends the request. An error status is returned as a normal response.
    pub async fn raw(&self, request: Request) -> Result<Answer, HttpError> {
        let Request { method, url, headers, body } = request;
        let invalid =
            |reason: String| HttpError::Request { method: method.clone(), url: url.clone(), reason };
        let verb = Method::from_bytes(method.as_bytes())
            .map_err(|_| invalid(format!("net/http: invalid method {method:?}")))?;
        let mut own = HeaderMap::new();
        for (name, value) in &headers {
            let fault = || invalid(format!("net/http: invalid header field {name:?}"));
            let name = HeaderName::from_bytes(name.as_bytes()).map_err(|_| fault())?;
            own.append(name, HeaderValue::from_str(value).map_err(|_| fault())?);
        }
        // On failover, the URL is rebased onto the next agent's address.
        let base = self.agents.current().address.base().to_owned();
        let url_at = |agent: &super::Agent| match url.strip_prefix(&base) {
            Some(rest) => format!("{}{rest}", agent.address.base()),
            None => url.clone(),
        };
        let (response, call) = self.ask(verb, url_at, own, body.unwrap_or_default().into()).await?;
        let status = response.status();
        let reason = status.canonical_reason().unwrap_or_default();
        let text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        let headers =
            response.headers().iter().map(|(name, value)| (name.to_string(), text(value))).collect();
        let status = format!("{:?} {} {reason}", response.version(), status.as_u16());
        Ok(Answer { status, headers, body: read(response, &call).await? })
    }
}

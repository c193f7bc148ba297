//! A response whose body is still to be read, and the pause that it asks for.

use std::io::Read;
use std::time::Duration;

use http::header::RETRY_AFTER;
use http::{HeaderMap, StatusCode};

use super::{OutboundError, unlogged};

/// A response with any status. Reading its body blocks, within the call's time limit.
pub struct Response(http::Response<ureq::Body>);

impl Response {
    pub(super) fn new(response: http::Response<ureq::Body>) -> Self {
        Response(response)
    }

    pub fn status(&self) -> StatusCode {
        self.0.status()
    }

    pub fn headers(&self) -> &HeaderMap {
        self.0.headers()
    }

    /// The pause that the peer asks for, for a caller that tries again later.
    pub fn retry_after(&self) -> Option<Duration> {
        retry_after(self.headers())
    }

    /// The whole body.
    ///
    /// # Errors
    /// The body is longer than `bytes_max`, breaks off or is late.
    pub fn bytes(self, bytes_max: u64) -> Result<Vec<u8>, OutboundError> {
        Ok(unlogged(|| self.0.into_body().into_with_config().limit(bytes_max).read_to_vec())?)
    }

    /// The body as a stream without a limit, for a caller that limits what it has decompressed.
    pub fn into_reader(self) -> impl Read {
        self.0.into_body().into_with_config().limit(u64::MAX).reader()
    }
}

/// The pause that the header `Retry-After` names in seconds or as a date. `None` for a date that has passed.
pub fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    text.parse().ok().map(Duration::from_secs).or_else(|| {
        let until = jiff::fmt::rfc2822::parse(text).ok()?.timestamp();
        until.duration_since(jiff::Timestamp::now()).try_into().ok()
    })
}

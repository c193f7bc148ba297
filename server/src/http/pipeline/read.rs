//! Reads a whole request within the limits on size and time.

use std::error::Error;
use std::path::Path;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request as AxumRequest;
use bytes::Bytes;
use http_body_util::LengthLimitError;

use super::cross_site;
use super::entry::{Entry, Receiver};
use app::access::{RequesterKind, require};
use app::error::ApiError;
use app::message::{Origin, Request, Response};
use app::upload::{self, Upload};

/// Reads and admits a request, and passes it to `handle`. An upload is spooled to a file in `dir`.
pub(crate) async fn and_answer<F: Future<Output = Result<Response, ApiError>>>(
    agent: &impl Receiver,
    origin: Origin,
    request: AxumRequest,
    dir: &Path,
    handle: impl FnOnce(Request) -> F,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let target = parts.uri.path_and_query().map_or("/", |target| target.as_str());
    let mut request = Request::new(parts.method, target, parts.headers, Bytes::new(), 0);
    request.origin = Some(origin);
    let read = read_body(agent, &mut request, body, dir).await;
    let entry = Entry::admit(agent, &request, origin).await?;
    let answer = match read {
        Ok(()) => handle(request).await,
        Err(error) => Err(error),
    };
    entry.finish(answer).await
}

async fn read_body(
    agent: &impl Receiver,
    request: &mut Request,
    body: Body,
    dir: &Path,
) -> Result<(), ApiError> {
    let limits = &agent.options().limits;
    let header_bytes: usize =
        request.headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum();
    if header_bytes > limits.http_max_header_bytes {
        return Err(ApiError::HeadersTooLarge(limits.http_max_header_bytes));
    }
    cross_site::admit(&request.method, &request.path, &request.headers)?;
    if upload::wanted(&request.method, &request.path) {
        // The route's rule is applied later, when the caller could have filled the disk.
        let kind = Box::pin(agent.identify(request)).await.kind;
        require(matches!(kind, RequesterKind::Unchecked | RequesterKind::Management))?;
        request.upload = Some(Upload::receive(body.into_data_stream(), dir).await?);
        return Ok(());
    }
    let bytes_max = limits.http_max_body_bytes;
    let timeout = if limits.http_body_timeout.is_zero() { Duration::MAX } else { limits.http_body_timeout };
    let read = tokio::time::timeout(timeout, axum::body::to_bytes(body, bytes_max)).await.map_err(|_elapsed| {
        ApiError::BadRequest(format!(
            "the request body did not arrive in time ({timeout:?}); raise limits.http_body_timeout to wait longer"
        ))
    })?;
    request.body = read.map_err(|error| match error.source() {
        Some(cause) if cause.is::<LengthLimitError>() => ApiError::TooLarge(format!(
            "more than {bytes_max} bytes; raise limits.http_max_body_bytes to allow more"
        )),
        _ => ApiError::BadRequest("the request body was cut short".to_owned()),
    })?;
    Ok(())
}

//! Reads a whole request within the limits on size and time.

use std::path::Path;
use std::time::Duration;

use axum::body::{BodyDataStream, HttpBody};
use axum::extract::Request as AxumRequest;
use bytes::Bytes;
use config::Limits;
use futures::StreamExt;

use super::entry::{Entry, Receiver};
use super::{address, cross_site};
use app::access::RequesterKind;
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::{Origin, Request, Response};
use app::requests::upload::{self, Upload};

/// The time limit of a body begins again after this many bytes, so a slow link passes it and a trickle does not.
pub const STEP_BYTES: usize = 64 << 10;
/// How long a caller may go on sending a body that has been refused.
const DISCARD_LIMIT: Duration = Duration::from_secs(5);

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
    let mut body = body.into_data_stream();
    let read = read_body(agent, &mut request, &mut body, dir).await;
    // A body that is late or cut short has no rest to wait for.
    if !matches!(read, Ok(()) | Err(ApiError::BadRequest(_))) {
        discard_in_background(body);
    }
    let read = read.and_then(|()| address::settle(&mut request));
    let entry = Entry::admit(agent, &request, origin).await?;
    let answer = match read {
        Ok(()) => handle(request).await,
        Err(error) => {
            super::guard::log_refusal(&request, &error);
            Err(error)
        }
    };
    entry.finish(answer).await
}

/// Reads the rest of a refused body while the answer goes out. Closing a connection with unread input resets it, and a
/// caller that is still sending would get "broken pipe" instead of the refusal.
pub(super) fn discard_in_background(mut body: BodyDataStream) {
    let discard = async move { while let Some(Ok(_)) = body.next().await {} };
    runtime::task::spawn(tokio::time::timeout(DISCARD_LIMIT, discard));
}

async fn read_body(
    agent: &impl Receiver,
    request: &mut Request,
    body: &mut BodyDataStream,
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
        require(
            matches!(kind, RequesterKind::Unchecked | RequesterKind::Management),
            acl::Right::Management,
        )?;
        request.upload = Some(Box::pin(Upload::receive(body, dir)).await?);
        return Ok(());
    }
    if !body.is_end_stream() {
        request.body = whole(body, limits).await?;
    }
    Ok(())
}

pub async fn whole(pieces: &mut BodyDataStream, limits: &Limits) -> Result<Bytes, ApiError> {
    let timeout = if limits.http_body_timeout.is_zero() { Duration::MAX } else { limits.http_body_timeout };
    let late = |_elapsed| {
        ApiError::BadRequest(format!(
            "the request body did not arrive in time ({timeout:?}); raise limits.http_body_timeout to wait longer"
        ))
    };
    let mut bytes = Vec::new();
    while tokio::time::timeout(timeout, read_step(pieces, &mut bytes, limits)).await.map_err(late)?? {}
    Ok(bytes.into())
}

/// Adds [`STEP_BYTES`] to `bytes`. Returns false if the body has ended before that.
async fn read_step(
    pieces: &mut BodyDataStream,
    bytes: &mut Vec<u8>,
    limits: &Limits,
) -> Result<bool, ApiError> {
    let (goal, bytes_max) = (bytes.len() + STEP_BYTES, limits.http_max_body_bytes);
    while bytes.len() < goal {
        let Some(piece) = pieces.next().await else { return Ok(false) };
        let piece = piece.map_err(|_| ApiError::BadRequest("the request body was cut short".to_owned()))?;
        if bytes.len() + piece.len() > bytes_max {
            return Err(ApiError::TooLarge(format!(
                "more than {bytes_max} bytes; raise limits.http_max_body_bytes to allow more"
            )));
        }
        bytes.extend_from_slice(&piece);
    }
    Ok(true)
}

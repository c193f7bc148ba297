//! Reads a server's HTTP requests within the limits, and sends the responses.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body as AxumBody;
use axum::extract::{Request as AxumRequest, State as AxumState};
use axum::response::Response as AxumResponse;
use bytes::Bytes;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::cors::Cors;
use super::gzip;
use super::listener::accept;
use super::{catch_panic, client, cross_site, router, socket};
use crate::app::App;
use crate::error::ApiError;
use crate::message::{Body, Request, Response};
use crate::upload::{self, Upload};

/// Timeout for reading a body.
const BODY_TIMEOUT: Duration = Duration::from_secs(60);
/// Largest body, bytes.
const BODY_BYTES: usize = 2 << 20;

/// Serves HTTP on one listener until the server stops.
pub(crate) async fn serve(app: Arc<App>, listener: TcpListener, cancel: CancellationToken) {
    let options = app.options.http.clone();
    accept(axum::Router::new().fallback(answer).with_state(app), listener, options, cancel).await;
}

async fn answer(AxumState(app): AxumState<Arc<App>>, request: AxumRequest) -> AxumResponse {
    if socket::wanted(&request) {
        let begin = |request: Request| async move {
            catch_panic::catch_panic(app.metrics, &request.path, client::open_exec_stream(&app, &request))
                .await
        };
        return socket::answer(request, begin).await;
    }
    let span = tracing::info_span!("http.request", method = %request.method(), path = %request.uri().path());
    let parent =
        runtime::trace::extract(|name| request.headers().get(name).and_then(|value| value.to_str().ok()));
    runtime::trace::set_parent(&span, &parent);
    let gzip = gzip::wanted(request.headers());
    let is_task_output = cross_site::is_task_output(request.uri().path());
    let cors = match Cors::of(request.method(), request.uri().path(), request.headers()) {
        Cors::Preflight(answer) => return outgoing(answer),
        cors => cors,
    };
    let started = app.clock.ticks();
    let summary = app.metrics.summary("nomad.http.request", &[]);
    let answered = async {
        match read(request, &app.options.raft.data_dir).await {
            Ok(request) => {
                let (target, work) = (request.target(), router::dispatch(&app, request));
                catch_panic::catch_panic(app.metrics, &target, work)
                    .await
                    .unwrap_or_else(ApiError::into_response)
            }
            Err(error) => error.into_response(),
        }
    }
    .instrument(span)
    .await;
    summary.observe_duration(app.clock.ticks().since(started));
    let mut response = outgoing(gzip::compressed(answered, gzip));
    cors.mark(response.headers_mut());
    for (name, value) in &app.options.http_headers {
        if let (Ok(name), Ok(value)) = (http::HeaderName::try_from(name), http::HeaderValue::try_from(value))
        {
            response.headers_mut().insert(name, value);
        }
    }
    if is_task_output {
        cross_site::sandbox(response.headers_mut());
    }
    response
}

/// Reads a whole request within the limits, rejecting cross-site writes. An upload is spooled to a file in `dir`.
pub(super) async fn read(request: AxumRequest, dir: &Path) -> Result<Request, ApiError> {
    let (parts, body) = request.into_parts();
    cross_site::admit(&parts.method, parts.uri.path(), &parts.headers)?;
    let target = parts.uri.path_and_query().map_or("/", |target| target.as_str()).to_owned();
    if upload::wanted(&parts.method, parts.uri.path()) {
        let upload = Upload::receive(body.into_data_stream(), dir).await?;
        let request = Request::new(parts.method, &target, parts.headers, Bytes::new(), 0);
        return Ok(Request { upload: Some(upload), ..request });
    }
    let read = tokio::time::timeout(BODY_TIMEOUT, axum::body::to_bytes(body, BODY_BYTES)).await;
    let body = match read {
        Ok(Ok(body)) => body,
        Ok(Err(_)) => return Err(ApiError::TooLarge),
        Err(_) => {
            return Err(ApiError::BadRequest("the request body did not arrive in time".to_owned()));
        }
    };
    Ok(Request::new(parts.method, &target, parts.headers, body, 0))
}

/// Converts a response for axum.
pub(super) fn outgoing(answer: Response) -> AxumResponse {
    let body = match answer.body {
        Body::Full(bytes) => AxumBody::from(bytes),
        Body::Stream(stream) => AxumBody::from_stream(stream),
    };
    let mut response = AxumResponse::new(body);
    *response.status_mut() = answer.status;
    *response.headers_mut() = answer.headers;
    response
}

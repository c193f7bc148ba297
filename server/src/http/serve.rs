//! Answers the requests on a server's HTTP port, with tracing, compression and the configured headers.

use std::pin::pin;
use std::sync::Arc;

use axum::body::Body as AxumBody;
use axum::extract::Request as AxumRequest;
use axum::response::Response as AxumResponse;
use futures::FutureExt;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::handlers::{client, socket};
use super::pipeline::cors::Cors;
use super::pipeline::entry::Entry;
use super::pipeline::listener::accept;
use super::pipeline::{budget, gzip, read};
use super::pipeline::{catch_panic, cross_site, router};
use crate::http::HttpApp;
use app::requests::answer_memory::keeping;
use app::requests::error::ApiError;
use app::requests::message::{Body, Origin, Request, Response};

/// Serves HTTP on one listener until the server stops.
pub(crate) async fn serve(app: Arc<HttpApp>, listener: TcpListener, cancel: CancellationToken) {
    let options = app.http_options.clone();
    let respond = move |origin, request| match socket::wanted(&request) {
        true => open_socket(app.clone(), origin, request).boxed(),
        false => answer(app.clone(), origin, request).boxed(),
    };
    accept(Arc::new(respond), listener, options, cancel).await;
}

async fn open_socket(app: Arc<HttpApp>, origin: Origin, request: AxumRequest) -> AxumResponse {
    let begin = move |request: Request| async move {
        let request = Request { origin: Some(origin), ..request };
        let entry = Entry::admit(&*app, &request, origin).await?;
        let opening = client::open_exec_stream(&app, &request);
        entry.finish_exec(catch_panic::catch_panic(app.metrics, &request.path, opening).await).await
    };
    socket::answer(request, begin).await
}

/// The futures in here have kilobytes. Each is pinned where it is made, because a wrapper would copy it.
async fn answer(app: Arc<HttpApp>, origin: Origin, request: AxumRequest) -> AxumResponse {
    let span = span_of(&request);
    let gzip = gzip::wanted(request.headers());
    let is_task_output = cross_site::is_task_output(request.uri().path());
    let cors = match Cors::of(request.method(), request.uri().path(), request.headers()) {
        Cors::Preflight(answer) => return outgoing(answer),
        cors => cors,
    };
    let started = app.clock.ticks();
    let app = &app;
    let handle = |request: Request| async move {
        catch_panic::catch_panic(app.metrics, &request.target(), pin!(router::dispatch(app, request))).await
    };
    let answered = pin!(read::and_answer(&**app, origin, request, &app.options.raft.data_dir, handle))
        .instrument(span.clone())
        .await;
    let answered = answered.unwrap_or_else(ApiError::into_response);
    runtime::trace::responded(&span, answered.status.as_u16());
    app.request_times.observe_duration(app.clock.ticks().since(started));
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

/// The span of a request, in its caller's trace.
pub(super) fn span_of(request: &AxumRequest) -> tracing::Span {
    let span = tracing::info_span!("http.request", otel.kind = "server", method = %request.method(), path = %request.uri().path());
    let parent =
        runtime::trace::extract(|name| request.headers().get(name).and_then(|value| value.to_str().ok()));
    runtime::trace::set_parent(&span, &parent);
    span
}

/// Converts a response for axum.
pub fn outgoing(answer: Response) -> AxumResponse {
    let body = match answer.body {
        Body::Full(bytes) if answer.held.is_some() => AxumBody::from(keeping(bytes, answer.held)),
        Body::Full(bytes) => AxumBody::from(bytes),
        Body::Stream(stream) => AxumBody::from_stream(budget::paced(stream, answer.held)),
    };
    let mut response = AxumResponse::new(body);
    *response.status_mut() = answer.status;
    *response.headers_mut() = answer.headers;
    response
}

//! The ports without TLS: exposed paths, and the proxy's metrics. Each request is checked, also on a kept connection.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use http::{Request, Response, StatusCode, Version};
use http_body_util::Either;
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::{Proxy, listen};

const CONNECTIONS_MAX: usize = 64;
const BUFFER_BYTES: usize = 32 << 10;
/// A connection takes requests for this long, and has as long again to finish them.
const LIFETIME: Duration = Duration::from_secs(30);

pub(crate) enum Pages {
    /// The task's port for each path.
    Exposed(BTreeMap<String, u16>),
    Metrics,
}

type Failure = Box<dyn std::error::Error + Send + Sync>;

pub(crate) async fn serve(proxy: &'static Proxy, listener: TcpListener, pages: &'static Pages) {
    listen::strangers(proxy, listener, CONNECTIONS_MAX, |stream| async move {
        let mut server = auto::Builder::new(TokioExecutor::new());
        server.http1().max_buf_size(BUFFER_BYTES);
        server
            .http2()
            .max_concurrent_streams(2)
            .initial_connection_window_size(1 << 16)
            .max_send_buf_size(BUFFER_BYTES);
        let service = hyper::service::service_fn(move |request| answer(proxy, pages, request));
        let mut connection = Box::pin(server.serve_connection(TokioIo::new(stream), service));
        if timeout(LIFETIME, &mut connection).await.is_err() {
            connection.as_mut().graceful_shutdown();
            let _ = timeout(LIFETIME, connection).await;
        }
    })
    .await;
}

async fn answer(
    proxy: &'static Proxy,
    pages: &'static Pages,
    request: Request<Incoming>,
) -> http::Result<Response<Either<String, Incoming>>> {
    let text = |status, text| {
        Response::builder()
            .status(status)
            .header("content-type", "text/plain; version=0.0.4")
            .body(Either::Left(text))
    };
    let port = match pages {
        Pages::Metrics if request.uri().path() == "/metrics" => {
            return text(StatusCode::OK, proxy.report.metrics());
        }
        Pages::Metrics => None,
        Pages::Exposed(paths) => paths.get(request.uri().path()),
    };
    let Some(&port) = port else {
        return text(StatusCode::NOT_FOUND, "This path is not exposed.\n".to_owned());
    };
    match pass_on(port, request).await {
        Ok(response) => Ok(response.map(Either::Right)),
        Err(error) => text(
            StatusCode::SERVICE_UNAVAILABLE,
            format!("The task does not answer on port {port}: {error}\n"),
        ),
    }
}

async fn pass_on(port: u16, mut request: Request<Incoming>) -> Result<Response<Incoming>, Failure> {
    let task = TokioIo::new(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?);
    if request.version() == Version::HTTP_2 {
        let (mut sender, connection) = http2::Builder::new(TokioExecutor::new())
            .initial_stream_window_size(1 << 16)
            .handshake(task)
            .await?;
        tokio::spawn(connection);
        return Ok(sender.send_request(request).await?);
    }
    // A task that does not read the body must not take it for a second request.
    request.headers_mut().insert(http::header::CONNECTION, http::HeaderValue::from_static("close"));
    let (mut sender, connection) = http1::Builder::new().max_buf_size(BUFFER_BYTES).handshake(task).await?;
    tokio::spawn(connection);
    Ok(sender.send_request(request).await?)
}

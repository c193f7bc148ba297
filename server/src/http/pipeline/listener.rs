//! The HTTP listener, with or without TLS. It limits headers, idle time, unread responses and connections per address.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use config::RefusedCaller;
use futures::FutureExt;
use futures::future::BoxFuture;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use runtime::metrics::{Gauge, Metrics};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use transport::{Acceptor, ConnectionLimits, Port, Stream};

use super::callers::ConnectionGuard;
use crate::HttpOptions;
use crate::http::serve::outgoing;
use app::requests::message::{Origin, Response};

/// Most connections that are being told of the limit. Further ones are closed at once, to save file descriptors.
const REFUSALS_MAX: usize = 256;
/// Bytes of a connection that the kernel takes before it can send them.
const UNSENT_MAX: u32 = 128 << 10;

/// Answers each request of a port.
pub type Responder =
    Arc<dyn Fn(Origin, http::Request<Body>) -> BoxFuture<'static, http::Response<Body>> + Send + Sync>;

/// Accepts connections until `cancel`.
pub async fn accept(
    respond: Responder,
    listener: TcpListener,
    options: HttpOptions,
    cancel: CancellationToken,
) {
    let limits = &options.limits;
    let connections = ConnectionLimits {
        per_address: limits.http_max_conns_per_client as usize,
        handshake_timeout: limits.https_handshake_timeout,
    };
    let acceptor = Acceptor::new(options.transport.clone(), Port::Http, connections);
    let (served, refused) = (tokio_util::task::TaskTracker::new(), tokio_util::task::TaskTracker::new());
    let open = Metrics::global().gauge("nomad.agent.http.connections", &Metrics::global().host_label());
    while let Some(accepted) = cancel.run_until_cancelled(listener.accept()).await {
        let (tcp, from) = match accepted {
            Ok((tcp, from)) => (tcp, canonical(from)),
            Err(error) => {
                // Usually the process is out of file descriptors, and some will be freed shortly.
                tracing::warn!(%error, "failed to accept connection");
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let slot = acceptor.count(from.ip());
        let tracker = match slot {
            Ok(_) => &served,
            Err(_) if refused.len() < REFUSALS_MAX => &refused,
            Err(_) => continue,
        };
        // With one token, all connections would take the same lock whenever they wake.
        let (acceptor, respond, options, cancel) =
            (acceptor.clone(), respond.clone(), options.clone(), cancel.child_token());
        let counted = Counted::on(open.clone());
        tracker.spawn(
            async move {
                let _counted = counted;
                let Some(Some(stream)) = cancel.run_until_cancelled(acceptor.accept(tcp, from.ip())).await
                else {
                    return;
                };
                match slot {
                    Ok(_slot) => connection(stream, from, respond, &options, cancel).await,
                    Err(limit) => refuse(stream, &limit).await,
                }
            }
            .boxed(),
        );
    }
    served.close();
    served.wait().await;
}

/// Adds one to a gauge until it is dropped.
struct Counted(Gauge);

impl Counted {
    fn on(gauge: Gauge) -> Self {
        gauge.add(1.0);
        Counted(gauge)
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.add(-1.0);
    }
}

/// A listener for both families names an IPv4 address as `::ffff:a.b.c.d`.
fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

async fn refuse(stream: Stream, limit: &str) {
    let text = format!("Your IP is issuing too many connections. {limit}");
    let head =
        "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nRetry-After: 1\r\nConnection: close";
    let response = format!("{head}\r\nContent-Length: {}\r\n\r\n{text}", text.len());
    transport::close_with(stream, response.as_bytes()).await;
}

fn forbid(
    remote: SocketAddr,
    refusal: &RefusedCaller,
    body: Body,
) -> BoxFuture<'static, http::Response<Body>> {
    let text = refusal.to_string();
    transport::log_refusal(remote.ip(), &text);
    super::read::discard_in_background(body.into_data_stream());
    let response = Response::text(http::StatusCode::FORBIDDEN, text).with_header("connection", "close");
    std::future::ready(outgoing(response)).boxed()
}

async fn connection(
    stream: Stream,
    remote: SocketAddr,
    respond: Responder,
    options: &HttpOptions,
    cancel: CancellationToken,
) {
    let Ok(local) = stream.tcp().local_addr().map(canonical) else { return };
    let (limits, guard) = (&options.limits, ConnectionGuard::new(options.clone(), &stream, remote, local));
    // The kernel counts the time for which the caller's window stays closed, for sockets and streams too.
    let timeout = Some(limits.http_write_timeout).filter(|timeout| !timeout.is_zero());
    if let Err(error) = socket2::SockRef::from(stream.tcp()).set_tcp_user_timeout(timeout) {
        tracing::debug!(%error, "cannot apply limits.http_write_timeout");
    }
    // The kernel would take megabytes for each reader that has stopped, and count them in the agent's control group.
    if let Err(error) = socket2::SockRef::from(stream.tcp()).set_tcp_notsent_lowat(UNSENT_MAX) {
        tracing::debug!(%error, "cannot limit what the kernel holds of an answer");
    }
    let service = hyper::service::service_fn(move |mut request: http::Request<hyper::body::Incoming>| {
        let response = match guard.admit(&mut request) {
            Ok(()) => respond(Origin::Direct { remote, local }, request.map(Body::new)),
            Err(refusal) => forbid(remote, &refusal, Body::new(request.into_body())),
        };
        response.map(Ok::<_, !>)
    });
    let mut connection = std::pin::pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(Some(limits.http_header_timeout).filter(|timeout| !timeout.is_zero()))
            // hyper's refusal has no text, so it must come later than the one that names the limit.
            .max_buf_size(limits.http_max_header_bytes + (1 << 20))
            .max_headers(100)
            // Otherwise a body may be copied, and leave the budget before it is written.
            .writev(true)
            .serve_connection(TokioIo::new(stream), service)
            .with_upgrades()
    );
    let ended = tokio::select! {
        biased;
        ended = connection.as_mut() => ended,
        () = cancel.cancelled() => {
            connection.as_mut().graceful_shutdown();
            // Shutdown does not wait for blocking queries, which may last minutes.
            match tokio::time::timeout(Duration::from_secs(1), connection.as_mut()).await {
                Ok(ended) => ended,
                Err(_) => Ok(()),
            }
        }
    };
    if let Err(error) = ended {
        if error.is_parse_too_large() {
            let limits =
                "a request may have a URL of 64 KiB, 100 headers and limits.http_max_header_bytes of them";
            transport::log_refusal(remote.ip(), limits);
        }
        tracing::trace!(%error, "a connection ended");
    }
}

//! The HTTP listener, with or without TLS. It limits headers, idle time and connections per address.

use std::time::Duration;

use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use transport::{Acceptor, Port, Stream};

use crate::HttpOptions;

/// Timeout for a request's headers, counted from the previous response, so it is also the idle timeout. It exceeds that
/// of Go clients (90 s) and load balancers (60 s), because a request fails if it races with the close.
const HEADER_TIMEOUT: Duration = Duration::from_secs(120);
/// Most connections that are being told of the limit. Further ones are closed at once, to save file descriptors.
const REFUSALS_MAX: usize = 256;

/// Accepts connections for a router until `cancel`.
pub(super) async fn accept(
    router: axum::Router,
    listener: TcpListener,
    options: HttpOptions,
    cancel: CancellationToken,
) {
    let acceptor = Acceptor::new(options.transport.clone(), Port::Http, options.connections);
    let (served, refused) = (tokio_util::task::TaskTracker::new(), tokio_util::task::TaskTracker::new());
    while let Some(accepted) = cancel.run_until_cancelled(listener.accept()).await {
        let (tcp, from) = match accepted {
            Ok(accepted) => accepted,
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
        let (acceptor, router, cancel) = (acceptor.clone(), router.clone(), cancel.clone());
        tracker.spawn(async move {
            let Some(Some(stream)) = cancel.run_until_cancelled(acceptor.accept(tcp, from.ip())).await else {
                return;
            };
            match slot {
                Ok(_slot) => connection(stream, router, cancel).await,
                Err(limit) => refuse(stream, &limit).await,
            }
        });
    }
    served.close();
    served.wait().await;
}

async fn refuse(stream: Stream, limit: &str) {
    let text = format!("Your IP is issuing too many connections. {limit}");
    let head = "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nConnection: close";
    let response = format!("{head}\r\nContent-Length: {}\r\n\r\n{text}", text.len());
    transport::close_with(stream, response.as_bytes()).await;
}

async fn connection(stream: Stream, router: axum::Router, cancel: CancellationToken) {
    let service = TowerToHyperService::new(router);
    let mut connection = std::pin::pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(HEADER_TIMEOUT)
            .max_headers(100)
            .serve_connection(TokioIo::new(stream), service)
            .with_upgrades()
    );
    let ended = tokio::select! {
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
        tracing::trace!(%error, "a connection ended");
    }
}

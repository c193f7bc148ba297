//! Opens the connections of HTTP clients: TCP, TLS or a Unix socket.
//!
//! It connects directly, because proxy environment variables are meant for external traffic.

use futures::future::BoxFuture;
use http::Uri;
use hyper_util::client::legacy::connect::{Connected, Connection, HttpConnector};
use hyper_util::rt::TokioIo;
use std::io;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::UnixStream;
use tower::{BoxError, ServiceExt};

use crate::ClientTls;

/// Idle time before TCP keepalive probes start, and between them.
const KEEPALIVE: Duration = Duration::from_secs(15);

/// A connection of any of the three kinds.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

impl Connection for Box<dyn Io> {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

#[derive(Debug, Clone)]
pub struct Connector {
    pub tls: ClientTls,
    /// The path of a Unix socket, used whatever the URL says.
    pub socket: Option<String>,
    /// Includes the TLS handshake.
    pub timeout: Duration,
}

impl Connector {
    pub async fn connect(&self, uri: Uri) -> Result<Box<dyn Io>, BoxError> {
        tokio::time::timeout(self.timeout, self.open(uri)).await.map_err(io::Error::from)?
    }

    async fn open(&self, uri: Uri) -> Result<Box<dyn Io>, BoxError> {
        if let Some(path) = &self.socket {
            return Ok(Box::new(UnixStream::connect(path).await?));
        }
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_keepalive(Some(KEEPALIVE));
        tcp.set_keepalive_interval(Some(KEEPALIVE));
        tcp.set_keepalive_retries(Some(3));
        let tcp = tcp.oneshot(uri.clone()).await?.into_inner();
        if uri.scheme_str() != Some("https") {
            return Ok(Box::new(tcp));
        }
        Ok(Box::new(self.tls.connect(tcp, uri.host().unwrap_or_default(), b"http/1.1").await?))
    }
}

impl tower::Service<Uri> for Connector {
    type Response = TokioIo<Box<dyn Io>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move { connector.connect(uri).await.map(TokioIo::new) })
    }
}

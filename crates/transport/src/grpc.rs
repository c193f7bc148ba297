//! Lets tonic's clients and servers use these connections.

use std::io;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use http::Uri;
use hyper_util::rt::TokioIo;
use tonic::transport::server::Connected;

use crate::{Peer, Port, Stream, Transport};

/// Opens a channel's connections to a server's RPC port. tonic wraps its errors in [`tonic::ConnectError`].
pub struct GrpcConnector {
    transport: Transport,
    timeout: Duration,
}

impl Transport {
    /// A connector that gives up after `timeout`, the handshake included.
    pub fn grpc_connector(&self, timeout: Duration) -> GrpcConnector {
        GrpcConnector { transport: self.clone(), timeout }
    }
}

impl tower::Service<Uri> for GrpcConnector {
    type Response = TokioIo<Stream>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<TokioIo<Stream>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let (transport, timeout) = (self.transport.clone(), self.timeout);
        Box::pin(async move {
            let address = uri.authority().map_or("", |authority| authority.as_str());
            tokio::time::timeout(timeout, transport.connect(Port::Rpc, address)).await?.map(TokioIo::new)
        })
    }
}

/// Puts the [`Peer`] into the extensions of every request.
impl Connected for Stream {
    type ConnectInfo = Peer;

    fn connect_info(&self) -> Peer {
        self.peer()
    }
}

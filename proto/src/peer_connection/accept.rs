//! Shares one port between gRPC and peer connections. The first byte, inside TLS if that is on, identifies
//! the protocol.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, ready};
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use transport::{Acceptor, Lane, Patience, Role, Stream};

use super::Topic;
use super::wire::{FIRST_BYTE, greet};

/// Maximum number of connections that have not yet identified their protocol. Further accepts wait.
const HANDSHAKES_MAX: usize = 1_024;
/// Delay after a failed accept, for example when file descriptors run out.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// Serves one peer connection until it closes.
pub type Handler = Arc<dyn Fn(Topic, Stream) -> BoxFuture<'static, ()> + Send + Sync>;

/// Yields a listener's gRPC connections for a tonic server and passes peer connections to `handler`.
pub fn incoming(
    listener: TcpListener,
    acceptor: Acceptor,
    handler: Handler,
) -> BoxStream<'static, io::Result<Stream>> {
    let (grpc, mut accepted) = mpsc::channel(1);
    // The accept loop is part of the stream, not a task, so dropping the stream frees the port.
    let accepting = accept(listener, acceptor, handler, grpc).into_stream().filter_map(|()| ready(None));
    stream::select(accepting, stream::poll_fn(move |context| accepted.poll_recv(context))).boxed()
}

async fn accept(
    listener: TcpListener,
    acceptor: Acceptor,
    handler: Handler,
    grpc: mpsc::Sender<io::Result<Stream>>,
) {
    let handshakes = Arc::new(Semaphore::new(HANDSHAKES_MAX));
    while let Ok(permit) = Arc::clone(&handshakes).acquire_owned().await {
        match listener.accept().await {
            Ok((tcp, from)) => {
                tokio::spawn(dispatch(
                    tcp,
                    from.ip().to_canonical(),
                    acceptor.clone(),
                    Arc::clone(&handler),
                    grpc.clone(),
                    permit,
                ));
            }
            Err(error) => {
                tracing::warn!(%error, "failed to accept connection");
                tokio::time::sleep(ACCEPT_BACKOFF).await;
            }
        }
    }
}

/// Waits for the first byte, then passes the connection to gRPC or to `handler`.
async fn dispatch(
    tcp: TcpStream,
    ip: IpAddr,
    acceptor: Acceptor,
    handler: Handler,
    grpc: mpsc::Sender<io::Result<Stream>>,
    permit: OwnedSemaphorePermit,
) {
    let Ok(slot) = acceptor.count(ip) else { return };
    let Some(mut stream) = acceptor.accept(tcp, ip).await else { return };
    stream.hold(slot);
    let handshake = async {
        if stream.peer().role == Role::Applicant {
            return Ok(Some(Topic::Enrollment));
        }
        if stream.peek().await? != Some(FIRST_BYTE) {
            return stream.end_when_silent(Patience::new(Lane::Requests, Duration::ZERO)).map(|()| None);
        }
        greet(&mut stream).await.map(Some)
    };
    let Some(topic) = acceptor.in_time(ip, handshake).await else { return };
    drop(permit);
    match topic {
        Some(topic) => handler(topic, stream).await,
        // The gRPC server may have stopped.
        None => drop(grpc.send(Ok(stream)).await),
    }
}

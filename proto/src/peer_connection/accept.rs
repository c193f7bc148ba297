//! Shares one port between gRPC and peer connections. The first byte identifies the protocol.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, ready};
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::Topic;
use super::wire::{FIRST_BYTE, greet};

/// How long a new connection may take to identify its protocol.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of connections that have not yet identified their protocol. Further accepts wait.
const HANDSHAKES_MAX: usize = 1_024;
/// Delay after a failed accept, for example when file descriptors run out.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);
/// Idle time before TCP keepalive probes start.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// Serves one peer connection until it closes.
pub type Acceptor = Arc<dyn Fn(Topic, TcpStream) -> BoxFuture<'static, ()> + Send + Sync>;

/// Yields a listener's gRPC connections for a tonic server and passes peer connections to `acceptor`.
pub fn incoming(listener: TcpListener, acceptor: Acceptor) -> BoxStream<'static, io::Result<TcpStream>> {
    let (grpc, mut accepted) = mpsc::channel(1);
    // The accept loop is part of the stream, not a task, so dropping the stream frees the port.
    let accepting = accept(listener, acceptor, grpc).into_stream().filter_map(|()| ready(None));
    stream::select(accepting, stream::poll_fn(move |context| accepted.poll_recv(context))).boxed()
}

async fn accept(listener: TcpListener, acceptor: Acceptor, grpc: mpsc::Sender<io::Result<TcpStream>>) {
    let handshakes = Arc::new(Semaphore::new(HANDSHAKES_MAX));
    while let Ok(permit) = Arc::clone(&handshakes).acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                tokio::spawn(dispatch(stream, Arc::clone(&acceptor), grpc.clone(), permit));
            }
            Err(error) => {
                tracing::warn!(%error, "failed to accept connection");
                tokio::time::sleep(ACCEPT_BACKOFF).await;
            }
        }
    }
}

/// Waits for the first byte, then passes the connection to gRPC or to `acceptor`.
async fn dispatch(
    mut stream: TcpStream,
    acceptor: Acceptor,
    grpc: mpsc::Sender<io::Result<TcpStream>>,
    permit: OwnedSemaphorePermit,
) {
    let handshake = async {
        // Without this, a hello waits 40 ms for the other end's delayed ACK.
        stream.set_nodelay(true)?;
        SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE))?;
        let mut first = [0];
        let read = stream.peek(&mut first).await?;
        if read == 0 || first != [FIRST_BYTE] {
            return Ok(None);
        }
        greet(&mut stream).await.map(Some)
    };
    let topic = match tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await {
        Ok(Ok(topic)) => topic,
        Ok(Err(error)) => return tracing::debug!(%error, "connection closed during the handshake"),
        Err(_elapsed) => return,
    };
    drop(permit);
    match topic {
        Some(topic) => acceptor(topic, stream).await,
        // The gRPC server may have stopped.
        None => drop(grpc.send(Ok(stream)).await),
    }
}

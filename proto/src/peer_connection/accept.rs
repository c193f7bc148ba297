//! One port for gRPC and for conversations: the first byte of a connection tells which it is.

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
use super::wire::{FIRST, greet};

/// How long a new connection may say nothing.
const FIRST_WORD: Duration = Duration::from_secs(5);
/// Connections that have said nothing yet; the next one is accepted later.
const SILENT: usize = 1_024;
/// After the system refused a connection, as it does when files run out.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a silent connection is kept before it is asked whether it is there.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// Takes a conversation, until it ends.
pub type Acceptor = Arc<dyn Fn(Topic, TcpStream) -> BoxFuture<'static, ()> + Send + Sync>;

/// The connections of a listener that are gRPC's, for a tonic server; `door` takes the others.
pub fn incoming(listener: TcpListener, door: Acceptor) -> BoxStream<'static, io::Result<TcpStream>> {
    let (grpc, mut accepted) = mpsc::channel(1);
    // Part of the stream, not a task: once the stream is dropped, the port is free.
    let accepting = accept(listener, door, grpc).into_stream().filter_map(|()| ready(None));
    stream::select(accepting, stream::poll_fn(move |context| accepted.poll_recv(context))).boxed()
}

async fn accept(listener: TcpListener, door: Acceptor, grpc: mpsc::Sender<io::Result<TcpStream>>) {
    let silent = Arc::new(Semaphore::new(SILENT));
    while let Ok(place) = Arc::clone(&silent).acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                tokio::spawn(sort(stream, Arc::clone(&door), grpc.clone(), place));
            }
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

/// Waits for the first byte, and gives the connection to whom it belongs.
async fn sort(
    mut stream: TcpStream,
    door: Acceptor,
    grpc: mpsc::Sender<io::Result<TcpStream>>,
    place: OwnedSemaphorePermit,
) {
    let word = async {
        // A hello waits for the other end's delayed acknowledgement otherwise, 40 ms.
        stream.set_nodelay(true)?;
        SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE))?;
        let mut first = [0];
        let read = stream.peek(&mut first).await?;
        if read == 0 || first != [FIRST] {
            return Ok(None);
        }
        greet(&mut stream).await.map(Some)
    };
    let topic = match tokio::time::timeout(FIRST_WORD, word).await {
        Ok(Ok(topic)) => topic,
        Ok(Err(error)) => return tracing::debug!(%error, "a connection ended before it began"),
        Err(_elapsed) => return,
    };
    drop(place);
    match topic {
        Some(topic) => door(topic, stream).await,
        // The server may have ended.
        None => drop(grpc.send(Ok(stream)).await),
    }
}

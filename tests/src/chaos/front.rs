//! The ports through which a user's command reaches the servers: one for each, and one that balances connections.
//! They pass bytes on unchanged, and can drop the responses to writes.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::timeline::Timeline;

const BUFFER_BYTES: usize = 16 << 10;
/// How long the fault waits for a first write.
const WRITE_WAIT: Duration = Duration::from_secs(10);
/// The most bytes of a request's first line in the timeline.
const LINE_BYTES: usize = 200;

pub(super) struct Front {
    pub(super) balanced: String,
    pub(super) servers: Vec<String>,
    fault: Arc<Fault>,
    _listeners: JoinSet<()>,
}

#[derive(Default)]
struct Fault {
    is_on: AtomicBool,
    timeline: Mutex<Timeline>,
    dropped: Notify,
}

impl Front {
    /// `servers` are HTTP addresses.
    pub(super) async fn open(servers: &[String]) -> anyhow::Result<Front> {
        let sockets = servers.iter().map(|address| address.trim_start_matches("http://").parse());
        let sockets: Vec<SocketAddr> = sockets.collect::<Result<_, _>>()?;
        let (fault, mut listeners, mut addresses) = (Arc::<Fault>::default(), JoinSet::new(), Vec::new());
        for targets in std::iter::once(sockets.clone()).chain(sockets.iter().map(|socket| vec![*socket])) {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
            addresses.push(format!("http://{}", listener.local_addr()?));
            listeners.spawn(accept(listener, targets, Arc::clone(&fault)));
        }
        Ok(Front { balanced: addresses.remove(0), servers: addresses, fault, _listeners: listeners })
    }

    /// Drops the responses from the first write on, for `length`, or until `end`.
    pub(super) async fn drop_responses(
        &self,
        timeline: &Timeline,
        length: Duration,
        end: impl Future<Output = ()>,
    ) {
        *self.fault.timeline.lock() = timeline.clone();
        let first = self.fault.dropped.notified();
        self.fault.is_on.store(true, Ordering::Relaxed);
        let dropping = async {
            if timeout(WRITE_WAIT, first).await.is_ok() {
                sleep(length).await;
            }
        };
        tokio::select! {
            () = dropping => {}
            () = end => {}
        }
        self.fault.is_on.store(false, Ordering::Relaxed);
    }
}

/// As a load balancer does, it gives each connection to the next server that takes it.
async fn accept(listener: TcpListener, mut targets: Vec<SocketAddr>, fault: Arc<Fault>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((client, _)) = listener.accept().await else {
            // The process has no descriptor left until a connection ends.
            connections.join_next().await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        targets.rotate_left(1);
        let (in_turn, fault) = (targets.clone(), Arc::clone(&fault));
        connections
            .spawn(async move { relay(client, TcpStream::connect(&in_turn[..]).await?, &fault).await });
    }
}

/// Without pipelining, a request and a response each begin with the first bytes after the other.
async fn relay(mut client: TcpStream, mut server: TcpStream, fault: &Fault) -> std::io::Result<()> {
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let ((mut from_client, mut to_client), (mut from_server, mut to_server)) =
        (client.split(), server.split());
    let open_write = Mutex::new(None);
    let requests = async {
        let mut buffer = vec![0; BUFFER_BYTES];
        while let count @ 1.. = from_client.read(&mut buffer).await? {
            if let Some(line) = line_of_write(&buffer[..count]) {
                open_write.lock().get_or_insert(line);
            }
            to_server.write_all(&buffer[..count]).await?;
        }
        to_server.shutdown().await?;
        // The response may still come.
        std::future::pending().await
    };
    let responses = async {
        let mut buffer = vec![0; BUFFER_BYTES];
        while let count @ 1.. = from_server.read(&mut buffer).await? {
            let piece = &buffer[..count];
            let write = open_write.lock().take_if(|_| !piece.starts_with(b"HTTP/1.1 100"));
            let has_succeeded = piece.starts_with(b"HTTP/1.") && piece.get(9) == Some(&b'2');
            if let Some(write) = write.filter(|_| has_succeeded && fault.is_on.load(Ordering::Relaxed)) {
                fault.timeline.lock().note(&format!("{write} has succeeded, and its response is dropped"));
                fault.dropped.notify_waiters();
                break;
            }
            to_client.write_all(piece).await?;
        }
        Ok(())
    };
    tokio::select! {
        ended = requests => ended,
        ended = responses => ended,
    }
}

/// The method and the target, if these bytes begin a write.
fn line_of_write(bytes: &[u8]) -> Option<String> {
    let start = String::from_utf8_lossy(&bytes[..bytes.len().min(LINE_BYTES)]);
    let (method, rest) =
        start.split_once(' ').filter(|(method, _)| ["PUT", "POST", "DELETE"].contains(method))?;
    Some(format!("{method} {}", rest.split_whitespace().next()?))
}

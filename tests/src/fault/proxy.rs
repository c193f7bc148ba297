//! A proxy for all traffic to each server's RPC port. Links can be delayed, slowed or cut, in one or both directions.
//!
//! A cut link holds data back instead of dropping it, like TCP retransmission. As on a real network, a short cut
//! appears as a delay and a long one triggers keepalive timeouts.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::owner::{self, Owner};

/// Limits on the data in flight per direction.
const CHUNK: usize = 16 << 10;
const CHUNKS: usize = 256;
/// Keeps connections to a killed server from hanging.
const CONNECT_LIMIT: Duration = Duration::from_secs(1);
/// Timeout for identifying a caller. Socket lookups can race with changes, and a process may connect before it is
/// registered.
const CALLER_LIMIT: Duration = Duration::from_secs(2);
const CALLER_PAUSE: Duration = Duration::from_millis(10);

/// An end of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum End {
    /// A server, by its number.
    Server(usize),
    /// Client agents, all of them.
    Clients,
    /// A caller of [`Links::between_hosts`].
    Host(IpAddr),
}

/// Source and destination.
pub type Link = (End, End);

/// The current cuts, delays and rates.
#[derive(Debug, Clone, Default)]
struct LinkFaults {
    cut: BTreeSet<Link>,
    delay: BTreeMap<Link, Duration>,
    rate: BTreeMap<Link, Arc<Bottleneck>>,
}

/// What the connections of a slow link share.
#[derive(Debug)]
struct Bottleneck {
    bits_per_second: f64,
    busy_until: Mutex<Instant>,
}

impl Bottleneck {
    /// When that many bytes will have passed.
    fn reserve(&self, bytes: usize) -> Instant {
        let mut busy_until = self.busy_until.lock();
        let needed = Duration::from_secs_f64(bytes as f64 * 8.0 / self.bits_per_second);
        *busy_until = Instant::now().max(*busy_until) + needed;
        *busy_until
    }
}

/// All links of a cluster. Clones share them.
#[derive(Clone)]
pub struct Links {
    link_faults: Arc<watch::Sender<LinkFaults>>,
    /// The endpoint of each process. If it is empty, callers are known by their addresses.
    processes: Arc<Mutex<BTreeMap<u32, End>>>,
    /// Cancelled to close all current connections.
    resets: Arc<Mutex<CancellationToken>>,
    end: CancellationToken,
    _guard: Arc<DropGuard>,
}

impl Default for Links {
    fn default() -> Links {
        let end = CancellationToken::new();
        Links {
            link_faults: Arc::new(watch::Sender::default()),
            // The simulated client agents run in this process.
            processes: Arc::new(Mutex::new([(std::process::id(), End::Clients)].into())),
            resets: Arc::default(),
            end: end.clone(),
            _guard: Arc::new(end.drop_guard()),
        }
    }
}

impl Links {
    /// Links whose callers run on other hosts. Each is an [`End::Host`].
    pub fn between_hosts() -> Links {
        Links { processes: Arc::default(), ..Links::default() }
    }

    /// Forwards connections from `listener` to `to` until the last clone is dropped.
    pub fn serve(&self, server: usize, listener: TcpListener, to: SocketAddr) {
        let (links, end) = (self.parts(), self.end.clone());
        tokio::spawn(end.run_until_cancelled_owned(async move {
            loop {
                // Out of file descriptors; a later accept may succeed.
                let Ok((stream, caller)) = listener.accept().await else { continue };
                tokio::spawn(links.clone().carry(stream, caller, server, to));
            }
        }));
    }

    fn parts(&self) -> Parts {
        let Links { link_faults, processes, resets, end, .. } = self;
        Parts {
            link_faults: link_faults.clone(),
            processes: processes.clone(),
            resets: resets.clone(),
            end: end.clone(),
        }
    }

    /// Assigns a process to an endpoint, replacing a server's previous process. Unassigned processes cannot connect.
    pub fn assign(&self, process: u32, end: End) {
        let mut processes = self.processes.lock();
        processes.retain(|_, known| end == End::Clients || *known != end);
        processes.insert(process, end);
    }

    /// Cuts links, each in its one direction.
    pub fn cut(&self, links: impl IntoIterator<Item = Link>) {
        self.link_faults.send_modify(|link_faults| link_faults.cut.extend(links));
    }

    /// Delays traffic on the links.
    pub fn delay(&self, links: impl IntoIterator<Item = Link>, by: Duration) {
        let delayed = links.into_iter().map(|link| (link, by));
        self.link_faults.send_modify(|link_faults| link_faults.delay.extend(delayed));
    }

    /// Gives each of the links a rate, which its connections share.
    pub fn slow(&self, links: impl IntoIterator<Item = Link>, mbit_per_second: u32) {
        let bits_per_second = f64::from(mbit_per_second) * 1e6;
        let bottleneck = || Arc::new(Bottleneck { bits_per_second, busy_until: Mutex::new(Instant::now()) });
        let slowed = links.into_iter().map(|link| (link, bottleneck()));
        self.link_faults.send_modify(|link_faults| link_faults.rate.extend(slowed));
    }

    /// Restores all links.
    pub fn heal(&self) {
        self.link_faults.send_replace(LinkFaults::default());
    }

    /// Closes all current connections.
    pub fn reset(&self) {
        let mut resets = self.resets.lock();
        std::mem::take(&mut *resets).cancel();
    }
}

/// A connection's view of the links, which does not keep them alive.
#[derive(Clone)]
struct Parts {
    link_faults: Arc<watch::Sender<LinkFaults>>,
    processes: Arc<Mutex<BTreeMap<u32, End>>>,
    resets: Arc<Mutex<CancellationToken>>,
    end: CancellationToken,
}

impl Parts {
    async fn carry(self, caller: TcpStream, address: SocketAddr, server: usize, to: SocketAddr) {
        let reset = self.resets.lock().clone();
        let work = async {
            let Some(from) = self.caller(&caller, address).await else { return };
            let to_end = End::Server(server);
            let mut link_faults = self.link_faults.subscribe();
            // Connecting needs both directions.
            let open =
                |now: &LinkFaults| !now.cut.contains(&(from, to_end)) && !now.cut.contains(&(to_end, from));
            if link_faults.wait_for(open).await.is_err() {
                return;
            }
            let Ok(Ok(target)) = tokio::time::timeout(CONNECT_LIMIT, TcpStream::connect(to)).await else {
                return;
            };
            // Disable Nagle's algorithm. A closed connection is detected by the next read.
            let _ = (caller.set_nodelay(true), target.set_nodelay(true));
            let (caller_in, caller_out) = caller.into_split();
            let (target_in, target_out) = target.into_split();
            tokio::select! {
                () = pump(caller_in, target_out, (from, to_end), self.link_faults.subscribe()) => {}
                () = pump(target_in, caller_out, (to_end, from), self.link_faults.subscribe()) => {}
            }
        };
        tokio::select! {
            () = work => {}
            () = reset.cancelled() => {}
            () = self.end.cancelled() => {}
        }
    }

    /// Identifies the caller. Unknown callers are dropped, because a misidentified server could bypass a cut link.
    async fn caller(&self, stream: &TcpStream, address: SocketAddr) -> Option<End> {
        if self.processes.lock().is_empty() {
            return Some(End::Host(address.ip()));
        }
        let here = stream.local_addr().ok()?;
        let deadline = Instant::now() + CALLER_LIMIT;
        loop {
            let processes = self.processes.lock().clone();
            let candidates: Vec<u32> = processes.keys().copied().collect();
            match owner::of(address, here, &candidates) {
                Owner::Process(process) => return processes.get(&process).copied(),
                Owner::Closed => return None,
                Owner::Unknown => {}
            }
            if Instant::now() > deadline {
                return None;
            }
            tokio::time::sleep(CALLER_PAUSE).await;
        }
    }
}

/// Forwards one direction until it closes.
async fn pump(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    link: Link,
    mut link_faults: watch::Receiver<LinkFaults>,
) {
    let (queue, mut queued) = mpsc::channel::<(Instant, Vec<u8>)>(CHUNKS);
    let delays = link_faults.clone();
    let reading = async move {
        loop {
            let mut bytes = vec![0; CHUNK];
            let Ok(count @ 1..) = from.read(&mut bytes).await else { return };
            bytes.truncate(count);
            let passed = delays.borrow().rate.get(&link).map(|bottleneck| bottleneck.reserve(count));
            if let Some(passed) = passed {
                sleep_until(passed).await;
            }
            let delay = delays.borrow().delay.get(&link).copied().unwrap_or_default();
            if queue.send((Instant::now() + delay, bytes)).await.is_err() {
                return;
            }
        }
    };
    let writing = async move {
        while let Some((due, bytes)) = queued.recv().await {
            sleep_until(due).await;
            let open = link_faults.wait_for(|now| !now.cut.contains(&link)).await.is_ok();
            if !open || to.write_all(&bytes).await.is_err() {
                return;
            }
        }
    };
    // Buffered data is still written after the reader reaches the end.
    tokio::join!(reading, writing);
}

//! A port that returns what it gets, and the calls to it. A connection alone proves little, because Docker's proxy
//! accepts one even if it cannot reach its container.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::future::join_all;
use model::node::call_back::Arrival;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

/// Enough for a packet that is lost twice on a far link.
pub(super) const PATIENCE: Duration = Duration::from_secs(4);
const CONNECTIONS_MAX: usize = 32;
/// More than the largest jumbo frame. Only loopback takes larger packets.
const BYTES_MAX: usize = 16 << 10;
/// The usual MTUs of Ethernet, VXLAN, WireGuard and clouds, and the least of IPv6 and IPv4.
const MTUS: [u16; 7] = [1500, 1450, 1420, 1400, 1280, 1000, 576];

/// The port closes when this is dropped.
pub(super) struct Echo {
    _serving: AbortOnDropHandle<()>,
    callers: watch::Receiver<Vec<IpAddr>>,
}

impl Echo {
    pub(super) fn on_machine(address: SocketAddr) -> io::Result<Echo> {
        Echo::listen(socket(address)?, address)
    }

    pub(super) fn listen(socket: TcpSocket, address: SocketAddr) -> io::Result<Echo> {
        // Otherwise its closed connections would keep a task from the port for a minute.
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        let (listener, (note, callers)) =
            (socket.listen(CONNECTIONS_MAX as u32)?, watch::channel(Vec::new()));
        let serving = runtime::task::spawn(async move {
            let mut connections = JoinSet::new();
            while connections.len() < CONNECTIONS_MAX
                && let Ok((stream, caller)) = listener.accept().await
            {
                note.send_modify(|callers| callers.push(caller.ip().to_canonical()));
                connections.spawn(echo(stream));
            }
            connections.join_all().await;
        });
        Ok(Echo { _serving: AbortOnDropHandle::new(serving), callers })
    }

    pub(super) fn was_called_by(&self, address: IpAddr) -> bool {
        self.callers.borrow().contains(&address)
    }
}

/// Writes back what it has read in one piece, so that the answer is a packet of the same size.
async fn echo(mut stream: TcpStream) -> io::Result<()> {
    let mut buffer = vec![0; BYTES_MAX];
    stream.set_nodelay(true)?;
    loop {
        match stream.read(&mut buffer).await? {
            0 => return Ok(()),
            length => stream.write_all(&buffer[..length]).await?,
        }
    }
}

pub(super) fn socket(towards: SocketAddr) -> io::Result<TcpSocket> {
    if towards.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }
}

/// Whether one packet with this many bytes comes back. With more than fit, it has the full size.
///
/// Several packets at once would prove nothing, because virtual links pass them on as one, whatever their MTU is.
pub(super) async fn returns(socket: io::Result<TcpSocket>, target: SocketAddr, bytes: usize) -> bool {
    let exchange = async {
        let mut stream = socket?.connect(target).await?;
        let fitting = socket2::SockRef::from(&stream).tcp_mss()? as usize;
        let mut payload = vec![0; bytes.min(fitting)];
        stream.set_nodelay(true)?;
        stream.write_all(&payload).await?;
        stream.read_exact(&mut payload).await
    };
    matches!(timeout(PATIENCE, exchange).await, Ok(Ok(_)))
}

/// Calls another node's port from this machine, with a small packet and then with larger ones.
pub async fn call(target: SocketAddr) -> Arrival {
    let with = |bytes| returns(socket(target), target, bytes);
    if !with(1).await {
        return Arrival::Nothing;
    }
    if with(BYTES_MAX).await {
        return Arrival::Whole;
    }
    // These are the headers of IP and of TCP with timestamps.
    let headers = if target.is_ipv4() { 52 } else { 72 };
    let sizes = MTUS.map(|mtu| usize::from(mtu) - headers);
    let (is_whole, arrived) = tokio::join!(with(BYTES_MAX), join_all(sizes.map(with)));
    match MTUS.into_iter().zip(arrived).find(|(_, has_arrived)| *has_arrived) {
        // The first loss was chance, or the kernel has learned the path's MTU from it.
        _ if is_whole => Arrival::Whole,
        Some((mtu, _)) => Arrival::UpTo(mtu),
        None => Arrival::Nothing,
    }
}

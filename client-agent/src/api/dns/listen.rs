//! Receives questions on a pair of UDP and TCP sockets.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use ipnet::IpNet;
use socket2::{Domain, Socket, Type};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::datagrams::Datagrams;
use super::reply::DATAGRAM_MAX;
use super::{Resolver, Route};

/// Questions in progress, and open connections. Further ones wait in the kernel.
const AT_ONCE: usize = 1024;
/// Time for one question over TCP, the wait for it included.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// Pause after a failed accept, which usually means that no file descriptor is left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(crate) struct Sockets {
    udp: Arc<Datagrams>,
    tcp: TcpListener,
}

impl Sockets {
    pub(crate) async fn bind(address: SocketAddr) -> io::Result<Self> {
        let udp = Arc::new(Datagrams::new(UdpSocket::bind(address).await?)?);
        Ok(Sockets { udp, tcp: TcpListener::bind(address).await? })
    }

    /// Binds an IPv4 address that the machine may not have yet: CNI makes the bridge for the first allocation.
    pub(super) fn bind_ahead(address: SocketAddr) -> io::Result<Self> {
        let bound = |kind: Type| {
            let socket = Socket::new(Domain::IPV4, kind.nonblocking(), None)?;
            socket.set_freebind_v4(true)?;
            socket.set_reuse_address(kind == Type::STREAM)?;
            socket.bind(&address.into()).map(|()| socket)
        };
        let (udp, tcp) = (bound(Type::DGRAM)?, bound(Type::STREAM)?);
        tcp.listen(128)?;
        Ok(Sockets {
            udp: Arc::new(Datagrams::new(UdpSocket::from_std(udp.into())?)?),
            tcp: TcpListener::from_std(tcp.into())?,
        })
    }

    /// Answers until it is dropped. Senders in the subnet `tasks` may ask for other names too.
    pub(crate) async fn serve(self, resolver: Arc<Resolver>, tasks: Option<IpNet>) {
        let Ok(bound) = self.tcp.local_addr() else { return };
        let route = |tcp, peer: SocketAddr, own: Option<IpAddr>| Route {
            tcp,
            peer,
            own: SocketAddr::new(own.unwrap_or(bound.ip()), bound.port()),
            forwards: tasks.is_some_and(|net| net.contains(&peer.ip())),
        };
        let (mut datagrams, mut connections) = (JoinSet::new(), JoinSet::new());
        let mut buffer = vec![0; DATAGRAM_MAX.into()];
        loop {
            let resolver = Arc::clone(&resolver);
            tokio::select! {
                received = self.udp.receive(&mut buffer), if datagrams.len() < AT_ONCE => {
                    let Ok((length, ends)) = received else { continue };
                    let route = route(false, ends.peer, ends.own_ip());
                    if !resolver.serves(route) {
                        continue;
                    }
                    let (udp, message) = (Arc::clone(&self.udp), buffer[..length].to_vec());
                    datagrams.spawn(async move { udp.reply(&resolver.respond(&message, route).await?, ends).await.ok() }.boxed());
                }
                accepted = self.tcp.accept(), if connections.len() < AT_ONCE => match accepted {
                    Ok((stream, peer)) => {
                        let route = route(true, peer, stream.local_addr().ok().map(|own| own.ip()));
                        if resolver.serves(route) {
                            connections.spawn(serve_connection(stream, resolver, route).boxed());
                        }
                    }
                    Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
                },
                Some(_) = datagrams.join_next() => {}
                Some(_) = connections.join_next() => {}
            }
        }
    }
}

async fn serve_connection(mut stream: TcpStream, resolver: Arc<Resolver>, route: Route) {
    loop {
        let exchange = async {
            let response = resolver.respond(&read_message(&mut stream).await.ok()?, route).await?;
            write_message(&mut stream, &response).await.ok()
        };
        if timeout(EXCHANGE_TIMEOUT, exchange).await != Ok(Some(())) {
            return;
        }
    }
}

/// Over TCP, two bytes with its length precede each message.
pub(super) async fn read_message(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

pub(super) async fn write_message(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await
}

//! Opens a TCP connection to a name that may have several addresses.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::net::{TcpSocket, TcpStream};

use crate::addresses_of;

/// How long an address has to itself before the next is tried beside it, as in RFC 8305.
const HEAD_START: Duration = Duration::from_millis(300);

/// Connects to the first address that answers. A firewall that drops one family's packets costs only a moment.
pub async fn dial(address: &str) -> io::Result<TcpStream> {
    let tcp = first_to_answer(addresses_of(address).await?.into_iter(), TcpStream::connect).await?;
    // Without this, a small message waits 40 ms for the other end's delayed ACK.
    tcp.set_nodelay(true)?;
    Ok(tcp)
}

/// Connects from `source` to the first address of its family.
pub(crate) async fn dial_from(source: IpAddr, address: &str) -> io::Result<TcpStream> {
    let target = addresses_of(address).await?.into_iter().find(|target| target.is_ipv4() == source.is_ipv4());
    let socket = if source.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_nodelay(true)?;
    socket.bind((source, 0).into())?;
    socket.connect(target.ok_or(io::ErrorKind::AddrNotAvailable)?).await
}

async fn first_to_answer<T, F: Future<Output = io::Result<T>>>(
    mut addresses: impl Iterator<Item = SocketAddr>,
    connect: impl Fn(SocketAddr) -> F,
) -> io::Result<T> {
    let (mut attempts, mut failure) = (FuturesUnordered::new(), io::ErrorKind::AddrNotAvailable.into());
    loop {
        let next = addresses.next();
        attempts.extend(next.map(&connect));
        tokio::select! {
            () = tokio::time::sleep(HEAD_START), if next.is_some() => {}
            ended = attempts.next() => match ended {
                Some(Ok(connection)) => return Ok(connection),
                Some(Err(error)) => failure = error,
                None => return Err(failure),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_silent_or_refusing_address_holds_up_no_other() {
        let connect = async |address: SocketAddr| match address.port() {
            1 => std::future::pending().await,
            2 => Err(io::ErrorKind::ConnectionRefused.into()),
            port => Ok(port),
        };
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        assert_eq!(first_to_answer([1, 2, 3].map(at).into_iter(), connect).await.unwrap(), 3);
        let refused = first_to_answer([2, 2].map(at).into_iter(), connect).await.unwrap_err();
        assert_eq!(refused.kind(), io::ErrorKind::ConnectionRefused);
    }
}

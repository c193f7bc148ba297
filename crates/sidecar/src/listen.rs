//! Takes connections, of which only so many may be from callers who have not proved who they are.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinHandle;

use crate::Proxy;

/// After a failure, which is usually a lack of file descriptors.
pub(crate) const PAUSE: Duration = Duration::from_millis(50);

pub(crate) fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    // Connections inherit this.
    socket.set_nodelay(true)?;
    socket.bind(address)?;
    socket.listen(4_096)
}

pub(crate) async fn accept(proxy: &Proxy, listener: &TcpListener) -> TcpStream {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => return stream,
            Err(error) => proxy.report.log(format!("cannot take a connection: {error}")),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Runs `serve` for each connection. Beyond `most` at a time the oldest ends, so that those who stall keep no caller out.
pub(crate) async fn strangers<F: Future<Output: Send> + Send + 'static>(
    proxy: &Proxy,
    listener: TcpListener,
    most: usize,
    serve: impl Fn(TcpStream) -> F,
) {
    let mut open = VecDeque::<JoinHandle<_>>::new();
    for number in (0..most / 16).cycle() {
        let stream = accept(proxy, &listener).await;
        open.retain(|task| !task.is_finished());
        if open.len() >= most
            && let Some(oldest) = open.pop_front()
        {
            oldest.abort();
        }
        open.push_back(tokio::spawn(serve(stream)));
        // A burst of honest callers waits in the kernel's queue, and does not push itself out.
        if number == 0 {
            tokio::task::yield_now().await;
        }
    }
}

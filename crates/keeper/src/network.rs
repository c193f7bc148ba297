//! Makes sockets in the network of the proxy's process.
//!
//! So challenges and counts pass over that network's loopback, where no firewall stands, and a test of an instance takes
//! the same way as a visitor's request.

use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt;
use std::sync::mpsc;

use nix::sched::{CloneFlags, setns};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::oneshot;

type Wish = (SocketAddr, oneshot::Sender<io::Result<TcpSocket>>);

/// Its thread ends with the last clone.
#[derive(Clone)]
pub(crate) struct ProxyNetwork(mpsc::Sender<Wish>);

impl ProxyNetwork {
    pub(crate) fn of(pid: i32) -> ProxyNetwork {
        let (wishes, received) = mpsc::channel::<Wish>();
        // A thread stays in the namespace that it has entered, so it must not be one of a pool. If it cannot start, the
        // channel is closed and each wish fails.
        let _ = std::thread::Builder::new().name("proxy-network".to_owned()).spawn(move || {
            let entered = enter(pid);
            for (address, reply) in received {
                let socket = match &entered {
                    Ok(()) if address.is_ipv4() => TcpSocket::new_v4(),
                    Ok(()) => TcpSocket::new_v6(),
                    Err(error) => Err(io::Error::other(format!("cannot enter the proxy's network: {error}"))),
                };
                // The caller may have timed out.
                let _ = reply.send(socket);
            }
        });
        ProxyNetwork(wishes)
    }

    /// A socket of this address's family.
    pub(crate) async fn socket(&self, address: SocketAddr) -> io::Result<TcpSocket> {
        let (reply, socket) = oneshot::channel();
        let no_thread = || io::Error::other("no thread has entered the proxy's network");
        self.0.send((address, reply)).map_err(|_| no_thread())?;
        socket.await.map_err(|_| no_thread())?
    }

    pub(crate) async fn connect(&self, address: SocketAddr) -> io::Result<TcpStream> {
        self.socket(address).await?.connect(address).await
    }
}

fn enter(pid: i32) -> io::Result<()> {
    let namespace = File::open(format!("/proc/{pid}/ns/net"))?;
    if namespace.metadata()?.ino() != std::fs::metadata("/proc/thread-self/ns/net")?.ino() {
        setns(namespace, CloneFlags::CLONE_NEWNET)?;
    }
    Ok(())
}

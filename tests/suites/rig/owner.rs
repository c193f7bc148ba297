//! The process behind a connection is found.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::os::fd::AsRawFd;

use tests::fault::owner::{Owner, inode, of};
use tokio::net::{TcpSocket, TcpStream};

/// Connects from a source port that other connections may share.
async fn connect(from: SocketAddr, to: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_reuseaddr(true).unwrap();
    socket.bind(from).unwrap();
    socket.connect(to).await.unwrap()
}

#[tokio::test]
async fn connections_from_one_port_are_distinguished() {
    let listen = || TcpListener::bind("127.0.0.1:0").unwrap();
    let (listener, other) = (listen(), listen());
    let (to, elsewhere) = (listener.local_addr().unwrap(), other.local_addr().unwrap());
    let first = connect("127.0.0.1:0".parse().unwrap(), to).await;
    let from = first.local_addr().unwrap();
    let second = connect(from, elsewhere).await;
    for (stream, to) in [(&first, to), (&second, elsewhere)] {
        let socket = fs::read_link(format!("/proc/self/fd/{}", stream.as_raw_fd())).unwrap();
        assert_eq!(socket.to_str(), Some(&*format!("socket:[{}]", inode(from, to).unwrap().unwrap())));
    }
    let me = std::process::id();
    assert_eq!(of(from, to, &[1, me]), Owner::Process(me));
    assert_eq!(of(from, to, &[]), Owner::Unknown);
    let _accepted = listener.accept().unwrap();
    drop(first);
    assert_eq!(of(from, to, &[me]), Owner::Closed, "a closed socket has no owner");
}

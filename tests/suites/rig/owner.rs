//! The process behind a connection is found.

use std::net::{SocketAddr, TcpListener};

use runtime::network::LocalSocket;
use tests::fault::owner::{Owner, of};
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
    let _second = connect(from, elsewhere).await;
    let [one, other] = [to, elsewhere].map(|to| LocalSocket::of_connection(from, to).unwrap().unwrap());
    assert_ne!(one, other);
    let me = std::process::id();
    assert_eq!(of(from, to, &[1, me]), Owner::Process(me));
    assert_eq!(of(from, to, &[]), Owner::Unknown);
    let _accepted = listener.accept().unwrap();
    drop(first);
    assert_eq!(of(from, to, &[me]), Owner::Closed, "a closed socket has no owner");
    assert_eq!(of(from, elsewhere, &[me]), Owner::Process(me));
}

//! The links between agents are cut and reset as a fault says.

use std::time::Duration;

use tests::fault::proxy::{End, Links};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

async fn pair() -> (Links, TcpStream, TcpStream) {
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (to, through) = (server.local_addr().unwrap(), proxy.local_addr().unwrap());
    let links = Links::default();
    links.serve(0, proxy, to);
    let caller = TcpStream::connect(through).await.unwrap();
    (links, caller, server.accept().await.unwrap().0)
}

async fn arrives(stream: &mut TcpStream) -> bool {
    let mut byte = [0];
    matches!(tokio::time::timeout(Duration::from_millis(200), stream.read(&mut byte)).await, Ok(Ok(1)))
}

#[tokio::test]
async fn a_link_is_cut_in_one_direction_and_loses_nothing() {
    let (links, mut caller, mut server) = pair().await;
    caller.write_all(b"a").await.unwrap();
    assert!(arrives(&mut server).await);
    links.cut([(End::Clients, End::Server(0))]);
    caller.write_all(b"b").await.unwrap();
    server.write_all(b"c").await.unwrap();
    assert!(!arrives(&mut server).await && arrives(&mut caller).await);
    links.heal();
    assert!(arrives(&mut server).await);
}

#[tokio::test]
async fn a_reset_ends_connections() {
    let (links, mut caller, _server) = pair().await;
    caller.write_all(b"a").await.unwrap();
    links.reset();
    let mut rest = Vec::new();
    assert_eq!(caller.read_to_end(&mut rest).await.unwrap_or(0), 0);
}

//! Idle connections stay usable, as proxies and pools expect.

use std::time::Duration;

use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

#[tokio::test]
async fn an_idle_stream_sends_heartbeats_and_an_idle_connection_stays_open() {
    let cluster = crate::setups::servers::servers(1).await;
    let address = cluster.address(0);
    let mut stream = reqwest::get(format!("{address}/v1/event/stream?topic=Job:absent")).await.unwrap();
    let first = timeout(tests::eventually::TIMEOUT, stream.chunk()).await.expect("a heartbeat");
    assert_eq!(first.unwrap().unwrap(), "{}\n");
    let mut idle = TcpStream::connect(address.trim_start_matches("http://")).await.unwrap();
    assert!(timeout(Duration::from_secs(11), idle.read_u8()).await.is_err(), "the server closed it");
}

//! The requests and connections with which a node looks at its proxy and at the instances.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use transport::ClientTls;
use transport::certificate::Leaf;

use super::counts::{self, Count};
use super::observations::{Seen, Target, Visit};
use crate::network::ProxyNetwork;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The proxy gives up on an instance after three attempts of two seconds.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
const COUNTS_BYTES_MAX: u64 = 64 << 20;

pub(super) async fn visit(proxy: SocketAddr, target: Target) -> Seen {
    // OPTIONS runs no handler of a page. A server that closes the connection on it gets HEAD, which is safe too.
    let mut visit = ask(proxy, &target, "OPTIONS").await;
    if matches!(visit, Ok(Visit { status: None | Some(502 | 504), .. })) {
        visit = ask(proxy, &target, "HEAD").await;
    }
    Seen::Route(target, visit.map_err(|error| format!("cannot be reached at {proxy}: {error}")))
}

pub(super) async fn connect(network: ProxyNetwork, address: String) -> Seen {
    let connecting = async { network.connect(address.parse().map_err(io::Error::other)?).await };
    let failure = within(CONNECT_TIMEOUT, connecting).await.err().map(|error| error.kind().to_string());
    Seen::Instance(address, failure)
}

pub(super) async fn read_counts(network: ProxyNetwork, port: u16) -> Seen {
    Seen::Counts(
        within(RESPONSE_TIMEOUT, fetch_counts(network, port)).await.map_err(|error| error.to_string()),
    )
}

async fn fetch_counts(network: ProxyNetwork, port: u16) -> io::Result<BTreeMap<String, Count>> {
    let mut stream = network.connect((Ipv4Addr::LOCALHOST, port).into()).await?;
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").await?;
    let mut text = String::new();
    stream.take(COUNTS_BYTES_MAX).read_to_string(&mut text).await?;
    if status(text.as_bytes()) != Some(200) {
        return Err(io::Error::other("the proxy refuses the request"));
    }
    Ok(counts::parse(&text))
}

async fn ask(proxy: SocketAddr, Target { host, path, .. }: &Target, method: &str) -> io::Result<Visit> {
    let tcp = within(CONNECT_TIMEOUT, TcpStream::connect(proxy)).await?;
    // The node may not trust the CA, and compares the certificate with the stored one instead.
    let tls = ClientTls { skip_verify: true, ..ClientTls::default() };
    let mut stream = within(RESPONSE_TIMEOUT, tls.connect(tcp, host, b"http/1.1")).await?;
    let first = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
    let serial = first.and_then(Leaf::of).map(|leaf| leaf.serial).unwrap_or_default();
    let path = if path.is_empty() { "/" } else { path };
    let request = format!(
        "{method} {path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: drover-probe\r\nConnection: close\r\n\r\n"
    );
    let mut line = [0; "HTTP/1.1 200".len()];
    let exchange = async {
        stream.write_all(request.as_bytes()).await?;
        stream.read_exact(&mut line).await
    };
    let has_response = within(RESPONSE_TIMEOUT, exchange).await.is_ok();
    Ok(Visit { serial, status: status(&line).filter(|_| has_response) })
}

fn status(response: &[u8]) -> Option<u16> {
    str::from_utf8(response.strip_prefix(b"HTTP/1.")?.get(2..5)?).ok()?.parse().ok()
}

async fn within<T>(limit: Duration, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(limit, work).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

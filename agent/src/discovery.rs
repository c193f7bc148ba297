//! Decides whether the ports of the `discovery` block are opened.

use config::Config;
use std::net::SocketAddr;
use tokio::net::TcpListener;

/// The port on which Consul answers DNS unless it is told otherwise.
const CONSULS_DNS_PORT: u16 = 8600;

/// `None` for a closed port, and for one that the configured Consul needs even if it is not running now.
pub(super) fn address(config: &Config, port: u16, key: &str) -> Option<SocketAddr> {
    let consul = url::Url::parse(&config.consul.url()).ok().filter(|url| {
        // Only an address of this machine can be bound.
        url.socket_addrs(|| None)
            .is_ok_and(|all| all.iter().any(|one| std::net::UdpSocket::bind((one.ip(), 0)).is_ok()))
    });
    if consul.is_some_and(|url| url.port() == Some(port) || port == CONSULS_DNS_PORT) {
        tracing::error!(
            port,
            "discovery.{key} stays closed, because the Consul in consul.address needs that port"
        );
        return None;
    }
    (port != 0).then_some(SocketAddr::new(config.discovery.bind_addr, port))
}

/// A port that is taken is logged and left alone, because the node's tasks matter more.
pub(super) async fn consul_listener(config: &Config) -> Option<TcpListener> {
    let address = address(config, config.discovery.consul_port, "consul_port")?;
    let bound = TcpListener::bind(address).await;
    bound.inspect_err(|error| tracing::error!(%address, %error, "discovery.consul_port stays closed")).ok()
}

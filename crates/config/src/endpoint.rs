//! Turns `bind_addr`, `ports`, `addresses` and `advertise` into socket addresses.
//!
//! An agent that listens on all addresses advertises that of the default route, or else the most likely one.

use super::Config;
use runtime::network;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use thiserror::Error;

/// Why an address of the configuration cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum EndpointError {
    /// A template cannot be read or selects nothing.
    #[error("{key}: {value}: {reason}")]
    Template { key: &'static str, value: String, reason: String },
    /// Not an IP address, nor a name that resolves.
    #[error("{key}: {value:?} is not an address: {reason}")]
    Unresolved { key: &'static str, value: String, reason: String },
    /// Listening everywhere, and no address to tell others.
    #[error("no address to advertise was found; set advertise or bind_addr")]
    NothingToAdvertise,
}

impl Config {
    /// Where the HTTP API listens; several addresses are possible.
    pub fn http_listen(&self) -> Result<Vec<SocketAddr>, EndpointError> {
        let words = self.word("addresses.http", &self.addresses.http);
        rendered(words.0, words.1)?
            .split_whitespace()
            .map(|word| resolve(words.0, word, self.ports.http))
            .collect()
    }

    /// Where RPC listens.
    pub fn rpc_listen(&self) -> Result<SocketAddr, EndpointError> {
        let (key, word) = self.word("addresses.rpc", &self.addresses.rpc);
        resolve(key, word, self.ports.rpc)
    }

    /// Where the serf port listens.
    pub fn serf_listen(&self) -> Result<SocketAddr, EndpointError> {
        let (key, word) = self.word("addresses.serf", &self.addresses.serf);
        resolve(key, word, self.ports.serf)
    }

    /// `host:port` of the HTTP API for others. `bound` is the port really listened on (it differs from the
    /// configured one when that is 0).
    pub fn http_advertise(&self, bound: u16) -> Result<String, EndpointError> {
        let listen = self.http_listen()?;
        advertised(
            "advertise.http",
            &self.advertise.http,
            listen.first().and_then(|first| self.reached_at(first.ip())),
            bound,
        )
    }

    /// `host:port` of RPC for others.
    pub fn rpc_advertise(&self, bound: u16) -> Result<String, EndpointError> {
        advertised("advertise.rpc", &self.advertise.rpc, self.reached_at(self.rpc_listen()?.ip()), bound)
    }

    /// `host:port` of the serf port for others.
    pub fn serf_advertise(&self, bound: u16) -> Result<String, EndpointError> {
        advertised("advertise.serf", &self.advertise.serf, self.reached_at(self.serf_listen()?.ip()), bound)
    }

    /// Replaces a template in `consul.address` by the address that it selects.
    pub fn render_consul_address(&mut self) -> Result<(), EndpointError> {
        self.consul.address = single("consul.address", &self.consul.address)?;
        Ok(())
    }

    pub(crate) fn endpoint_faults(&self) -> Vec<EndpointError> {
        let mut checked = vec![self.http_advertise(self.ports.http)];
        if self.server.enabled {
            checked.extend([self.rpc_advertise(self.ports.rpc), self.serf_advertise(self.ports.serf)]);
        }
        let mut faults: Vec<_> = checked.into_iter().filter_map(Result::err).collect();
        faults.dedup();
        faults
    }

    /// The address at which others reach a listener. Loopback is the last choice, and is refused for one of several
    /// servers, whose peers would store it.
    fn reached_at(&self, listen: IpAddr) -> Option<IpAddr> {
        if !listen.is_unspecified() {
            return Some(listen);
        }
        let without_peers = !self.server.enabled || self.server.bootstrap_expect == 1;
        outward_ip().or_else(network::likeliest_ip).or(without_peers.then_some(Ipv4Addr::LOCALHOST.into()))
    }

    fn word<'a>(&'a self, key: &'static str, own: &'a str) -> (&'static str, &'a str) {
        if own.trim().is_empty() { ("bind_addr", &self.bind_addr) } else { (key, own) }
    }
}

fn rendered(key: &'static str, text: &str) -> Result<String, EndpointError> {
    network::render(text).map_err(|reason| EndpointError::Template { key, value: text.to_owned(), reason })
}

/// Renders the template of a key that takes one address.
fn single(key: &'static str, text: &str) -> Result<String, EndpointError> {
    let found = rendered(key, text)?;
    if found != text && found.contains(' ') {
        let reason = format!("one address is needed, and several match: {found}");
        return Err(EndpointError::Template { key, value: text.to_owned(), reason });
    }
    Ok(found)
}

fn resolve(key: &'static str, word: &str, port: u16) -> Result<SocketAddr, EndpointError> {
    let word: &str = &single(key, word)?;
    let unresolved = |reason: String| EndpointError::Unresolved { key, value: word.to_owned(), reason };
    if let Ok(ip) = word.trim_matches(['[', ']']).parse::<IpAddr>() {
        return Ok(SocketAddr::new(ip, port));
    }
    let mut found = (word, port).to_socket_addrs().map_err(|e| unresolved(e.to_string()))?;
    found.next().ok_or_else(|| unresolved("the name has no address".to_owned()))
}

fn advertised(
    key: &'static str,
    word: &str,
    found: Option<IpAddr>,
    port: u16,
) -> Result<String, EndpointError> {
    let word: &str = &single(key, word.trim())?;
    if word.is_empty() {
        let ip = found.ok_or(EndpointError::NothingToAdvertise)?;
        return Ok(SocketAddr::new(ip, port).to_string());
    }
    if let Ok(ip) = word.parse::<IpAddr>() {
        return Ok(SocketAddr::new(ip, port).to_string());
    }
    match word.rsplit_once(':') {
        None => Ok(format!("{word}:{port}")),
        Some((host, given)) if !host.is_empty() && given.parse::<u16>().is_ok() => Ok(word.to_owned()),
        Some(_) => Err(EndpointError::Unresolved {
            key,
            value: word.to_owned(),
            reason: "expected host or host:port".to_owned(),
        }),
    }
}

/// The source address the kernel would use towards the outside. Connecting a UDP socket sends no packet; the target
/// is an address reserved for documentation.
fn outward_ip() -> Option<IpAddr> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9)).ok()?;
    let ip = socket.local_addr().ok()?.ip();
    (!ip.is_unspecified() && !ip.is_loopback()).then_some(ip)
}

//! Turns `bind_addr`, `ports`, `addresses` and `advertise` into socket addresses.
//!
//! An agent that listens on all addresses advertises that of the default route, or else the most likely one.

use super::Config;
use runtime::network;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use thiserror::Error;

const ALL_OF_IPV4: &str = "0.0.0.0";

/// Why an address of the configuration cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum EndpointError {
    /// A template cannot be read or selects nothing.
    #[error("{key}: {value}: {reason}")]
    Template { key: &'static str, value: String, reason: String },
    /// A template selects more than its key takes.
    #[error("{key}: {value}: one address is needed, and several match: {found}")]
    Several { key: &'static str, value: String, found: String },
    /// Not an IP address, nor a name that resolves.
    #[error("{key}: {value:?} is not an address: {reason}")]
    Unresolved { key: &'static str, value: String, reason: String },
    /// Listening everywhere, and no address to tell others.
    #[error("no address to advertise was found; set advertise or bind_addr")]
    NothingToAdvertise,
}

impl EndpointError {
    /// True if the same setting may work on a machine with other interfaces or another resolver.
    pub fn depends_on_machine(&self) -> bool {
        match self {
            EndpointError::Template { reason, .. } => reason == network::NO_MATCH,
            EndpointError::Unresolved { value, .. } => is_host_name(value),
            EndpointError::Several { .. } | EndpointError::NothingToAdvertise => true,
        }
    }
}

/// False for a mistyped IP address, whose last part begins with a digit.
fn is_host_name(text: &str) -> bool {
    let last = text.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
    last.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c))
}

impl Config {
    /// Where the HTTP API listens; several addresses are possible.
    pub fn http_listen(&self) -> Result<Vec<SocketAddr>, EndpointError> {
        let words = self.word("addresses.http", &self.addresses.http, &self.advertise.http, self.acl.enabled);
        rendered(words.0, words.1)?
            .split_whitespace()
            .map(|word| resolve(words.0, word, self.ports.http))
            .collect()
    }

    /// Where RPC listens.
    pub fn rpc_listen(&self) -> Result<SocketAddr, EndpointError> {
        let (key, word) =
            self.word("addresses.rpc", &self.addresses.rpc, &self.advertise.rpc, self.guards_rpc());
        resolve(key, word, self.ports.rpc)
    }

    /// Where the serf port listens.
    pub fn serf_listen(&self) -> Result<SocketAddr, EndpointError> {
        let (key, word) =
            self.word("addresses.serf", &self.addresses.serf, &self.advertise.serf, self.guards_rpc());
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

    /// Tries each address by itself, because [`Config::faults`] does not look past a listener that this machine cannot
    /// have, nor at the templates that the agent renders elsewhere.
    pub fn address_faults(&self) -> Vec<EndpointError> {
        let Config { advertise, client, .. } = self;
        let told = |key, word: &str| advertised(key, word, Some(Ipv4Addr::LOCALHOST.into()), 0);
        let mut tried =
            vec![told("advertise.http", &advertise.http), single("consul.address", &self.consul.address)];
        if self.server.enabled {
            tried.extend([told("advertise.rpc", &advertise.rpc), told("advertise.serf", &advertise.serf)]);
        }
        for (key, entries) in [
            ("server.server_join", self.server.join().addresses()),
            ("client.server_join", client.server_join.addresses()),
            ("client.servers", client.servers.clone()),
        ] {
            // An error must not show the secrets of a look-up.
            let addresses = entries.iter().filter(|entry| !cloud::LookUp::is_one(entry));
            tried.extend(addresses.map(|address| rendered(key, address)));
        }
        if client.enabled {
            tried.push(rendered("client.network_interface", &client.network_interface));
            for network in client.host_network.values() {
                tried.push(rendered("client.host_network.cidr", &network.cidr));
                tried.push(rendered("client.host_network.interface", &network.interface));
            }
        }
        tried.into_iter().filter_map(Result::err).collect()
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
        own_ip()
            .filter(|own| own.is_ipv4() || listen.is_ipv6())
            .or(without_peers.then_some(Ipv4Addr::LOCALHOST.into()))
    }

    /// The key that says where a port listens, and its value. By default that is both families. But a port without a
    /// guard that is advertised over IPv4 stays there, because its firewall may know nothing of IPv6.
    fn word<'a>(
        &'a self,
        key: &'static str,
        own: &'a str,
        advertise: &str,
        is_guarded: bool,
    ) -> (&'static str, &'a str) {
        if !own.trim().is_empty() {
            return (key, own);
        }
        if !self.bind_addr.trim().is_empty() {
            return ("bind_addr", &self.bind_addr);
        }
        let has_ipv6 = || UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok();
        (
            "bind_addr",
            if (is_guarded || advertises_ipv6(advertise)) && has_ipv6() { "::" } else { ALL_OF_IPV4 },
        )
    }

    /// ACLs alone do not guard the RPC port: without TLS it hands out the root keys.
    fn guards_rpc(&self) -> bool {
        self.acl.enabled && self.tls.rpc && !self.tls.rpc_upgrade_mode
    }
}

/// A name counts as IPv6 if it has no other address. Without any address, the machine's own decides.
fn advertises_ipv6(advertise: &str) -> bool {
    let text = advertised("advertise", advertise, None, 0).unwrap_or_default();
    // A machine's own name often stands for loopback, which says nothing about how others reach it.
    let counts = |address: &SocketAddr| !address.ip().is_loopback() || text.parse::<SocketAddr>().is_ok();
    let given: Vec<_> = text.to_socket_addrs().into_iter().flatten().filter(counts).collect();
    if given.is_empty() {
        own_ip().is_some_and(|ip| ip.is_ipv6())
    } else {
        given.iter().all(SocketAddr::is_ipv6)
    }
}

fn own_ip() -> Option<IpAddr> {
    outward_ip().or_else(network::likeliest_ip)
}

/// The API shows the default as Nomad does.
pub(crate) fn show_bind_addr<S: serde::Serializer>(
    bind_addr: &str,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(if bind_addr.is_empty() { ALL_OF_IPV4 } else { bind_addr })
}

fn rendered(key: &'static str, text: &str) -> Result<String, EndpointError> {
    network::render(text).map_err(|reason| EndpointError::Template { key, value: text.to_owned(), reason })
}

/// Renders the template of a key that takes one address.
fn single(key: &'static str, text: &str) -> Result<String, EndpointError> {
    let found = rendered(key, text)?;
    if found != text && found.contains(' ') {
        return Err(EndpointError::Several { key, value: text.to_owned(), found });
    }
    Ok(found)
}

fn resolve(key: &'static str, word: &str, port: u16) -> Result<SocketAddr, EndpointError> {
    let word: &str = &single(key, word)?;
    let unresolved = |reason: String| EndpointError::Unresolved { key, value: word.to_owned(), reason };
    if let Ok(ip) = word.trim_matches(['[', ']']).parse::<IpAddr>() {
        return Ok(SocketAddr::new(ip, port));
    }
    let found = (word, port).to_socket_addrs().map_err(|e| unresolved(e.to_string()))?;
    // The command line looks for the agent on 127.0.0.1, so `localhost` must not mean `::1`.
    found.min_by_key(SocketAddr::is_ipv6).ok_or_else(|| unresolved("the name has no address".to_owned()))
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
    if let Ok(ip) = word.trim_matches(['[', ']']).parse::<IpAddr>() {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_advertised_ipv6_address_may_stand_in_brackets() {
        for word in ["fd09::2", "[fd09::2]", "[fd09::2]:4647"] {
            assert_eq!(advertised("advertise.rpc", word, None, 4647).unwrap(), "[fd09::2]:4647");
        }
    }

    #[test]
    fn the_default_opens_ipv6_only_where_it_is_advertised_or_guarded() {
        let both = if UdpSocket::bind("[::]:0").is_ok() { "::" } else { "0.0.0.0" };
        for (bind_addr, advertise, acls, tls, expected) in [
            ("", "10.0.0.1", false, false, ["0.0.0.0", "0.0.0.0"]),
            ("", "10.0.0.1:99", true, false, [both, "0.0.0.0"]),
            ("", "10.0.0.1", true, true, [both, both]),
            ("", "fd00::1", false, false, [both, both]),
            ("", "[fd00::1]:99", false, false, [both, both]),
            ("0.0.0.0", "fd00::1", true, true, ["0.0.0.0", "0.0.0.0"]),
        ] {
            let mut config = Config { bind_addr: bind_addr.into(), ..Config::default() };
            (config.advertise.http, config.advertise.rpc) = (advertise.into(), advertise.into());
            (config.acl.enabled, config.tls.rpc) = (acls, tls);
            let listening = [config.http_listen().unwrap()[0], config.rpc_listen().unwrap()];
            assert_eq!(
                listening.map(|address| address.ip().to_string()),
                expected,
                "{advertise} {acls} {tls}"
            );
        }
    }
}

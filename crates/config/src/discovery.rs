//! The `discovery` block: DNS and Consul's read API on a client agent, and the search for a real Consul.

use serde::{Deserialize, Serialize};

use super::{Config, Consul};

/// Where a Consul agent listens unless it is told otherwise.
pub const USUAL_CONSUL_URL: &str = "http://127.0.0.1:8500";

/// `discovery { dns_port consul_port find_consul short_names separate_namespaces }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Discovery {
    /// Port of DNS for services, usually 8600; 0 keeps it closed. Tasks get port 53 of the bridge with it.
    pub dns_port: u16,
    /// Port of Consul's read API, usually 8500; 0 keeps it closed.
    pub consul_port: u16,
    /// IP address of both ports.
    pub bind_addr: std::net::IpAddr,
    /// Look for [a Consul that no key names](services.md#a-consul-that-you-do-not-name).
    pub find_consul: bool,
    /// Give tasks the [short names](services.md#short-names) of the services in their namespace.
    pub short_names: bool,
    /// A name in DNS or in Consul's API means [one namespace](services.md#namespaces). `false`, on every agent, merges all.
    pub separate_namespaces: bool,
}

impl Default for Discovery {
    fn default() -> Self {
        Discovery {
            dns_port: 0,
            consul_port: 0,
            bind_addr: std::net::Ipv4Addr::LOCALHOST.into(),
            find_consul: true,
            short_names: false,
            separate_namespaces: true,
        }
    }
}

/// What answers at the address at which an agent looks for Consul.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Beside {
    Nothing,
    /// The `consul_port` of an agent.
    Drover,
    /// A Consul, with its URL.
    Consul(String),
}

impl Beside {
    /// The URL, if it is a Consul.
    pub fn url(&self) -> Option<&str> {
        if let Beside::Consul(url) = self { Some(url) } else { None }
    }
}

impl Consul {
    /// The block's address, or else that of `CONSUL_HTTP_ADDR`, or else the usual one; with a scheme.
    pub fn url_or_usual(&self) -> String {
        let given = [Some(self.address.clone()), std::env::var("CONSUL_HTTP_ADDR").ok()];
        let address = given.into_iter().flatten().find(|address| !address.is_empty());
        let address = address.unwrap_or_else(|| USUAL_CONSUL_URL.replace("http://", ""));
        Consul { address, ..self.clone() }.url()
    }
}

impl Config {
    /// False also for a server that names its Consul, because that settles the matter for its cluster.
    pub fn looks_for_consul(&self) -> bool {
        self.discovery.find_consul && (self.consul.address.is_empty() || !self.server.enabled)
    }

    /// True if the agent may ask a Consul about other agents: it has the block, or may find one.
    pub(super) fn may_ask_consul(&self) -> bool {
        self.consul.is_written || self.discovery.find_consul
    }
}

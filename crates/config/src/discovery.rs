//! The `discovery` block: DNS and Consul's read API on a client agent.

use serde::{Deserialize, Serialize};

/// `discovery { dns_port consul_port }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Discovery {
    /// Port of DNS for services, usually 8600; 0 keeps it closed. Tasks get port 53 of the bridge with it.
    pub dns_port: u16,
    /// Port of Consul's read API, usually 8500; 0 keeps it closed.
    pub consul_port: u16,
    /// IP address of both ports.
    pub bind_addr: std::net::IpAddr,
}

impl Default for Discovery {
    fn default() -> Self {
        Discovery { dns_port: 0, consul_port: 0, bind_addr: std::net::Ipv4Addr::LOCALHOST.into() }
    }
}

//! What a node's addresses mean to other machines.

use std::net::IpAddr;

use super::{Node, NodeNetwork};
use crate::resources::ports::DEFAULT_HOST_NETWORK;

/// The host network that `cluster init` and `join` give the address at which visitors arrive.
pub const PUBLIC_HOST_NETWORK: &str = "public";
/// The attribute with the global IPv6 address that the device of the host network `public` has beside its IPv4 address.
pub const PUBLIC_IPV6_ATTRIBUTE: &str = "unique.network.public-ipv6";
/// The attribute with the machine's own address in Docker's default network.
pub const DOCKER_BRIDGE_ATTRIBUTE: &str = "driver.docker.bridge_ip";
/// The attribute that lists the network modes whose bridge has only IPv4, on a node that needs IPv6.
pub const IPV4_ONLY_ATTRIBUTE: &str = "drover.ipv4_only_networks";
/// The device that the agent makes for the ports of tasks, on a machine without a private address.
pub const OWN_DEVICE: &str = "drover0";

/// True for an address that every machine has for itself.
pub fn is_local(device: &str, ip: &str) -> bool {
    [OWN_DEVICE, "docker0"].contains(&device) || is_loopback(ip)
}

pub fn is_loopback(ip: &str) -> bool {
    ip.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// The machine of an agent that advertises this `host:port`. Agents on loopback can only be on one machine.
pub fn machine_at(address: &str) -> &str {
    let host = gotext::split_host_port(address).map_or(address, |(host, _)| host);
    if is_loopback(host) || host == "localhost" { "" } else { host }
}

impl NodeNetwork {
    pub fn is_local(&self) -> bool {
        is_local(&self.device, &self.ip)
    }

    pub fn has_name(&self, host_network: &str) -> bool {
        self.aliases.iter().any(|alias| alias == host_network)
    }
}

impl Node {
    /// Equal for the nodes of one machine, which share its local addresses.
    pub fn machine(&self) -> &str {
        machine_at(&self.http_addr)
    }

    /// The address that a port gets unless it names a host network.
    pub fn task_network(&self) -> Option<&NodeNetwork> {
        self.resources.networks.iter().find(|network| network.has_name(DEFAULT_HOST_NETWORK))
    }

    /// True if ports get an IPv6 address, either by default or in the host network `public`.
    pub fn publishes_on_ipv6(&self) -> bool {
        let first = |name: &str| self.resources.networks.iter().find(|network| network.has_name(name));
        [DEFAULT_HOST_NETWORK, PUBLIC_HOST_NETWORK]
            .into_iter()
            .filter_map(first)
            .any(|network| network.ip.contains(':'))
    }

    /// True if the bridge of this network mode cannot carry the node's own address family.
    pub fn lacks_ipv6_in(&self, mode: &str) -> bool {
        self.attributes.get(IPV4_ONLY_ATTRIBUTE).is_some_and(|modes| modes.split(',').any(|one| one == mode))
    }
}

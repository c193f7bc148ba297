//! Assigns ports on a node.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use super::fit::Dimension;
use super::used::{put, take};
use super::{AllocatedPort, AllocatedResources};
use crate::job::{NetworkAsk, PortAsk, TaskGroup};
use crate::node::{Node, NodeNetwork, target};

pub const DEFAULT_HOST_NETWORK: &str = "default";
/// The default dynamic port range.
const DYNAMIC_PORTS: (u16, u16) = (20_000, 32_000);

/// Ports that allocations hold on a node, by address.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PortsInUse {
    /// Sorted by address, then by port. A port held twice appears twice.
    by_ip: Vec<(Arc<str>, Vec<u16>)>,
}

/// Networks that a group and its tasks ask for.
pub fn asked(group: &TaskGroup) -> impl Iterator<Item = &NetworkAsk> {
    group.networks.iter().chain(group.tasks.iter().flat_map(|task| &task.resources.networks))
}

impl PortsInUse {
    /// Counts an allocation's ports as used.
    pub fn take(&mut self, resources: &AllocatedResources) {
        for port in &resources.ports {
            let at = self.by_ip.partition_point(|(ip, _)| **ip < *port.host_ip);
            if self.by_ip.get(at).is_none_or(|(ip, _)| **ip != *port.host_ip) {
                self.by_ip.insert(at, (port.host_ip.as_str().into(), Vec::new()));
            }
            put(&mut self.by_ip[at].1, port.value);
        }
    }

    /// Counts an allocation's ports as free again.
    pub fn give_back(&mut self, resources: &AllocatedResources) {
        for port in &resources.ports {
            if let Ok(at) = self.find(&port.host_ip) {
                take(&mut self.by_ip[at].1, &port.value);
                if self.by_ip[at].1.is_empty() {
                    self.by_ip.remove(at);
                }
            }
        }
    }

    fn find(&self, ip: &str) -> Result<usize, usize> {
        self.by_ip.binary_search_by(|(other, _)| (**other).cmp(ip))
    }

    /// True if no allocation holds the port. The node's reserved ports are checked separately.
    pub fn free(&self, ip: &str, port: u16) -> bool {
        self.find(ip).map_or(true, |at| self.by_ip[at].1.binary_search(&port).is_err())
    }

    /// Assigns the ports of a group and its tasks. `seed` sets where the search for dynamic ports starts, so that
    /// concurrent plans rarely collide.
    pub fn assign(&self, node: &Node, group: &TaskGroup, seed: u64) -> Result<Vec<AllocatedPort>, Dimension> {
        bandwidth(node, group)?;
        let mut search = Search { used: self, node, chosen: Vec::new(), taken: BTreeSet::new() };
        for port in asked(group).flat_map(|ask| &ask.reserved_ports) {
            search.fixed(port)?;
        }
        for (number, port) in asked(group).flat_map(|ask| &ask.dynamic_ports).enumerate() {
            search.dynamic(port, seed.wrapping_add((number as u64).wrapping_mul(0x9E37_79B9_7F4A_7C15)))?;
        }
        Ok(search.chosen)
    }
}

/// Checks deprecated task-level bandwidth requests against the device's total speed, ignoring other allocations.
fn bandwidth(node: &Node, group: &TaskGroup) -> Result<(), Dimension> {
    let asked: i64 =
        group.tasks.iter().flat_map(|task| &task.resources.networks).map(|network| network.mbits).sum();
    let fastest = host_networks(node).map(|network| network.mbits).max().unwrap_or(0);
    match asked > 0 && asked > fastest {
        true => Err(Dimension::Network("bandwidth exceeded".to_owned())),
        false => Ok(()),
    }
}

struct Search<'a> {
    used: &'a PortsInUse,
    node: &'a Node,
    chosen: Vec<AllocatedPort>,
    /// The ports of `chosen`, with their addresses.
    taken: BTreeSet<(u16, &'a str)>,
}

impl<'a> Search<'a> {
    fn free(&self, network: &'a NodeNetwork, port: u16) -> bool {
        self.used.free(&network.ip, port)
            && !self.taken.contains(&(port, &network.ip))
            && !reserved(self.node, network, port)
    }

    fn choose(&mut self, ask: &PortAsk, network: &'a NodeNetwork, port: u16) {
        self.taken.insert((port, &network.ip));
        self.chosen.push(given(ask, port, &network.ip));
    }

    fn fixed(&mut self, ask: &'a PortAsk) -> Result<(), Dimension> {
        let Ok(wanted) = u16::try_from(ask.value) else {
            return Err(Dimension::Network(format!("invalid port {} (out of range)", ask.value)));
        };
        let mut addresses = addresses(self.node, ask).peekable();
        if addresses.peek().is_none() {
            return Err(no_address(ask, self.node));
        }
        addresses
            .find(|network| ask.ignore_collision || self.free(network, wanted))
            .map(|network| self.choose(ask, network, wanted))
            .ok_or_else(|| Dimension::Network(format!("reserved port collision {}={wanted}", ask.label)))
    }

    fn dynamic(&mut self, ask: &'a PortAsk, start: u64) -> Result<(), Dimension> {
        let resources = &self.node.resources;
        let (low, high) = match (resources.min_dynamic_port, resources.max_dynamic_port) {
            (0, 0) => DYNAMIC_PORTS,
            range => range,
        };
        let span = u64::from(high.saturating_sub(low)) + 1;
        let mut seen_address = false;
        for network in addresses(self.node, ask) {
            seen_address = true;
            let mut ports = (0..span).map(|step| low + ((start.wrapping_add(step)) % span) as u16);
            if let Some(port) = ports.find(|&port| self.free(network, port)) {
                self.choose(ask, network, port);
                return Ok(());
            }
        }
        if !seen_address {
            return Err(no_address(ask, self.node));
        }
        Err(Dimension::Network("dynamic port selection failed".to_owned()))
    }
}

/// True if the node or one of its host networks reserves the port.
fn reserved(node: &Node, network: &NodeNetwork, port: u16) -> bool {
    let named = network.aliases.iter().filter_map(|alias| node.host_networks.get(alias));
    node.reserved.ports.contains(&port)
        || named.into_iter().any(|host_network| {
            !host_network.reserved_ports.is_empty() && listed(&host_network.reserved_ports, port)
        })
}

/// True when a list such as `22,8500-8502` names a port.
fn listed(list: &str, port: u16) -> bool {
    list.split(',').any(|item| {
        let (low, high) = item.split_once('-').unwrap_or((item, item));
        let number = |text: &str| text.trim().parse::<u16>().ok();
        number(low).zip(number(high)).is_some_and(|(low, high)| (low..=high).contains(&port))
    })
}

fn host_networks(node: &Node) -> impl Iterator<Item = &NodeNetwork> {
    node.resources.networks.iter().filter(|network| network.mode == "host")
}

/// The name of the network that a port asks for on this node. The job may give it as `${meta.net}` or the like, and it
/// stays so if the node lacks that.
pub fn network_name<'a>(ask: &'a PortAsk, node: &'a Node) -> Cow<'a, str> {
    let named = if ask.host_network.is_empty() { DEFAULT_HOST_NETWORK } else { &ask.host_network };
    target::resolve(named, node).unwrap_or(named.into())
}

/// An allocation's ports, moved from addresses that the node has lost to those that it now has in the same host
/// networks. `None` if none moves.
pub fn readdressed(ports: &[AllocatedPort], group: &TaskGroup, node: &Node) -> Option<Vec<AllocatedPort>> {
    let successor = |port: &AllocatedPort| {
        let is_lost =
            !port.host_ip.is_empty() && host_networks(node).all(|network| network.ip != port.host_ip);
        let mut asks = asked(group).flat_map(|ask| ask.reserved_ports.iter().chain(&ask.dynamic_ports));
        let ask = asks.find(|ask| is_lost && ask.label == port.label)?;
        // A node without a network falls back to its loopback address, which no other node could reach.
        let reach = |ip: &str| ip.parse::<std::net::IpAddr>().ok().map(|ip| (ip.is_ipv4(), ip.is_loopback()));
        let network = addresses(node, ask).find(|network| reach(&network.ip) == reach(&port.host_ip))?;
        Some(AllocatedPort { host_ip: network.ip.clone(), ..port.clone() })
    };
    let moved: Vec<_> = ports.iter().map(|port| successor(port).unwrap_or_else(|| port.clone())).collect();
    (moved != ports).then_some(moved)
}

pub fn addresses<'a>(node: &'a Node, ask: &'a PortAsk) -> impl Iterator<Item = &'a NodeNetwork> {
    let wanted = network_name(ask, node);
    host_networks(node).filter(move |network| network.aliases.iter().any(|alias| *alias == wanted))
}

fn given(ask: &PortAsk, value: u16, ip: &str) -> AllocatedPort {
    let to = if ask.to == -1 { i64::from(value) } else { ask.to };
    let shared = ask.ignore_collision && ask.value != 0;
    AllocatedPort { label: ask.label.clone(), value, to, host_ip: ip.to_owned(), shared }
}

fn no_address(ask: &PortAsk, node: &Node) -> Dimension {
    Dimension::Network(format!("no addresses available for \"{}\" network", network_name(ask, node)))
}

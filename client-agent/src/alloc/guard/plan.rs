//! Decides which ports the guard closes, and which of the same numbers it leaves open.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use drivers::network::guard::{Opening, PrivatePorts, Protocol, Rules};
use model::node::addresses::PUBLIC_HOST_NETWORK;
use model::resources::AllocatedPort;
use model::resources::ports::{DEFAULT_HOST_NETWORK, asked, network_name};
use model::{Allocation, Node};
use runtime::network::{default_device, is_private};
use sorting::Inserted;

use crate::alloc::context::AllocContext;
use crate::alloc::daemon_ports::is_daemon;
use crate::node::listeners::Listener;
use crate::node::listeners::holders::Holder;
use crate::options::Options;
use crate::task::ports::with_ipv6_copies;

pub(super) struct Plan {
    pub(super) rules: Rules,
    node: Arc<Node>,
    /// Each with whether it is forwarded into a network of its own.
    private: Vec<(AllocatedPort, bool)>,
    public: Vec<AllocatedPort>,
}

/// Whether the rules may have to change for this allocation.
pub(super) fn concerns(alloc: &Allocation) -> bool {
    !alloc.resources.ports.is_empty() || has_own_network(alloc)
}

fn has_own_network(alloc: &Allocation) -> bool {
    let mut tasks = alloc.group().into_iter().flat_map(|group| &group.tasks);
    drivers::network::needed(alloc)
        || tasks.any(|task| {
            let is_in_hosts = task.config.get("network_mode").is_some_and(|mode| mode == "host");
            matches!(task.driver.as_str(), "docker" | "podman") && !is_in_hosts
        })
}

/// Whether it matters who holds this socket. One on a private port's own address is closed in any case.
pub(super) fn is_in_question(listener: &Listener, private: &[AllocatedPort]) -> bool {
    let (ip, mut same) =
        (listener.address.ip(), private.iter().filter(|port| port.value == listener.address.port()));
    !ip.is_loopback() && same.clone().next().is_some() && same.all(|port| port.host_ip.parse() != Ok(ip))
}

impl Plan {
    /// `options` are those of the agent's start. A reload may have changed whether it `names_interface`.
    pub(super) fn of(context: &AllocContext, options: &Options, names_interface: bool) -> Plan {
        let (allocs, node) = (context.registry.live(), context.tasks.node.now());
        let mut plan = Plan { rules: Rules::default(), node, private: Vec::new(), public: Vec::new() };
        if allocs.iter().any(|alloc| has_own_network(alloc)) {
            plan.rules.metadata.clone_from(&options.closed_metadata);
        }
        let is_guarded =
            options.owns_network || names_interface && allocs.iter().any(|alloc| concerns(alloc));
        if !options.guards_private_ports || !is_guarded {
            return plan;
        }
        // With an interface, only `bind_wildcard_default_host_network = true` does this.
        let opens_bridges =
            options.bridge_network.ports_on_every_address && options.network_interface.is_some();
        for alloc in &allocs {
            plan.add(alloc, opens_bridges && drivers::network::needed(alloc));
        }
        let has_private_address =
            plan.node.task_network().is_some_and(|network| network.ip.parse().is_ok_and(is_private));
        if has_private_address || !plan.private.is_empty() {
            plan.rules.private = Some(PrivatePorts {
                ports: plan.private.iter().map(|(port, _)| port.value).inserted(),
                bridges: context.networks.bridge_devices().into_iter().inserted(),
                trusted_networks: options.trusted_networks.clone(),
                ..links(&plan.node, options.owns_network, default_device)
            });
        }
        plan
    }

    fn add(&mut self, alloc: &Allocation, is_opened: bool) {
        // The scheduler chooses them in this order. Tasks may have ports of the same label.
        let networks = Vec::from_iter(alloc.group().into_iter().flat_map(asked));
        let fixed = networks.iter().flat_map(|network| &network.reserved_ports);
        let mut asks = fixed.chain(networks.iter().flat_map(|network| &network.dynamic_ports));
        for port in with_ipv6_copies(alloc.resources.ports.to_vec(), alloc, &self.node) {
            let is_default =
                asks.next().is_some_and(|ask| network_name(ask, &self.node) == DEFAULT_HOST_NETWORK);
            if is_default && !is_opened && port.host_ip.parse().is_ok_and(is_private) {
                self.private.push((port, has_own_network(alloc)));
            } else {
                self.public.push(port);
            }
        }
    }

    pub(super) fn private_ports(&self) -> Vec<AllocatedPort> {
        self.private.iter().map(|(port, _)| port.clone()).collect()
    }

    /// Opens a private port's number where it is a public port or another program's.
    pub(super) fn spare(&mut self, listeners: &[(Listener, Holder)]) {
        let all = [self.private_ports(), self.public.clone()].concat();
        let Some(rules) = &mut self.rules.private else { return };
        let public = self.public.iter().filter(|port| rules.ports.contains(&port.value)).filter_map(address);
        let public: BTreeSet<SocketAddr> = public.inserted();
        for address in public.iter().copied() {
            rules.openings.extend(Protocol::ALL.map(|protocol| Opening { address, protocol }));
        }
        let (daemons, own): (Vec<_>, Vec<_>) =
            listeners.iter().partition(|(one, holder)| is_daemon(one, *holder, &all, &self.node));
        for (Listener { protocol, address, .. }, _) in daemons.into_iter().copied() {
            rules.openings.insert(Opening { address, protocol });
            // A socket on `[::]` takes IPv4 too, unless a task has that beside it.
            let ipv4 = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), address.port());
            let is_shared = own.iter().any(|(one, _)| (one.protocol, one.address) == (protocol, ipv4));
            if address.ip().is_unspecified() && !is_shared {
                rules.openings.insert(Opening { address: ipv4, protocol });
            }
        }
        // The machine forwards a published port even if a daemon listens there.
        let has_opening = |at: &SocketAddr| rules.openings.iter().any(|one| one.address.port() == at.port());
        let contested = self.private.iter().filter_map(|(port, is_forwarded)| {
            address(port).filter(|at| *is_forwarded && has_opening(at) || public.contains(at))
        });
        rules.despite_openings = contested.inserted();
    }
}

/// The part of the rules that depends on the machine's links.
fn links(node: &Node, owns_network: bool, default_device: impl FnOnce() -> Option<String>) -> PrivatePorts {
    let Some(tasks) = node.task_network() else { return PrivatePorts::default() };
    let networks = &node.resources.networks;
    let public = Vec::from_iter(networks.iter().filter(|network| network.has_name(PUBLIC_HOST_NETWORK)));
    let mut rules = PrivatePorts::default();
    if public.is_empty() && !owns_network && default_device().as_ref() == Some(&tasks.device) {
        // If visitors arrive there through NAT, this node's jobs have no way to say which ports are for them.
        let given = networks.iter().filter(|network| network.has_name(DEFAULT_HOST_NETWORK));
        rules.open_addresses =
            given.filter_map(|network| network.ip.parse().ok()).filter(|ip| is_private(*ip)).inserted();
    }
    if public.iter().all(|network| network.device != tasks.device) {
        rules.public_devices = public.iter().map(|network| network.device.clone()).inserted();
        // A machine that was configured by hand may be meant to route.
        rules.private_device = owns_network.then(|| tasks.device.clone());
    }
    rules
}

fn address(port: &AllocatedPort) -> Option<SocketAddr> {
    Some(SocketAddr::new(port.host_ip.parse().ok()?, port.value))
}

#[cfg(test)]
mod tests {
    use model::node::NodeNetwork;

    use super::*;

    #[test]
    fn behind_nat_the_private_address_is_guarded_where_jobs_can_ask_for_public_ports() {
        let open_addresses = |aliases: &[&str], default_device: &str| {
            let mut node = Node::default();
            let aliases = aliases.iter().map(|name| (*name).to_owned()).collect();
            node.resources.networks = vec![NodeNetwork {
                device: "eth0".into(),
                ip: "10.0.0.1".into(),
                aliases,
                ..Default::default()
            }];
            links(&node, false, || Some(default_device.to_owned())).open_addresses.len()
        };
        assert_eq!(open_addresses(&["default"], "eth0"), 1);
        assert_eq!(open_addresses(&["default"], "eth1"), 0);
        assert_eq!(open_addresses(&["default", "public"], "eth0"), 0);
    }
}

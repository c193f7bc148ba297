//! A registration together with its node.

use std::net::Ipv4Addr;

use model::node::addresses::is_loopback;
use model::service_registration::Health;
use model::{Node, ServiceRegistration};
use state::State;

#[derive(Clone, Copy)]
pub struct Instance<'a> {
    pub service: &'a ServiceRegistration,
    pub node: &'a Node,
}

impl<'a> Instance<'a> {
    /// `None` if the node was purged.
    pub fn of(state: &'a State, service: &'a ServiceRegistration) -> Option<Self> {
        Some(Instance { service, node: state.node(service.node_id)? })
    }

    /// The worst state of its checks and its node.
    pub fn health(self) -> Health {
        self.service.health().min(node_health(self.node))
    }

    /// As in Consul, it is empty for a service with neither a port nor an address of its own.
    pub fn address(self) -> &'a str {
        let address = self.service.address.as_str();
        if self.service.port == 0 && address == node_address(self.node) { "" } else { address }
    }

    /// True if its address would lead elsewhere on another machine, possibly to another job's task.
    pub fn is_local(self, state: &State) -> bool {
        let address =
            if self.service.address.is_empty() { node_address(self.node) } else { &self.service.address };
        match self.node.resources.networks.iter().find(|network| network.ip == address) {
            Some(network) => network.is_local(),
            None => is_loopback(address) || is_of_default_bridge(address) && !self.may_be_external(state),
        }
    }

    /// Whether a task on this node may be given its address.
    pub fn is_reachable_from(self, state: &State, caller: &Node) -> bool {
        !self.is_local(state) || self.node.machine() == caller.machine()
    }

    /// A job can register any address, such as that of a database outside the cluster.
    fn may_be_external(self, state: &State) -> bool {
        let Some(group) = state.alloc(self.service.alloc_id).and_then(|alloc| alloc.group()) else {
            return false;
        };
        let of_tasks = group.tasks.iter().flat_map(|task| task.services.iter());
        group.services.iter().chain(of_tasks).any(|service| !service.address.is_empty())
    }
}

/// Which of a service's instances the mesh or the ingress calls. `least` is the worst health that gets calls.
///
/// If no node reports such an instance, these are the unattended ones that had that health at their last report. The
/// servers cannot tell a stopped agent from a dead machine, so those get no call while another instance can take it.
pub(crate) fn to_call<'a>(state: &State, all: Vec<Instance<'a>>, least: Health) -> Vec<Instance<'a>> {
    let (healthy, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.health() >= least);
    if !healthy.is_empty() {
        return healthy;
    }
    others
        .into_iter()
        .filter(|one| one.service.health() >= least && state.is_unattended(one.service))
        .collect()
}

/// Docker, the CNI bridge and Podman use these subnets on every machine, unless an operator has chosen others.
fn is_of_default_bridge(address: &str) -> bool {
    let octets = address.parse().map(|address: Ipv4Addr| address.octets());
    matches!(octets, Ok([172, 17, ..] | [172, 26, 64..80, _] | [10, 88, ..]))
}

/// The address that a node's tasks get; empty if it has none.
pub fn node_address(node: &Node) -> &str {
    node.resources.networks.iter().map(|network| network.ip.as_str()).find(|ip| !ip.is_empty()).unwrap_or("")
}

pub(crate) fn node_health(node: &Node) -> Health {
    if node.is_unreachable() { Health::Critical } else { Health::Passing }
}

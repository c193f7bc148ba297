//! A registration together with its node.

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
}

/// The address that a node's tasks get; empty if it has none.
pub fn node_address(node: &Node) -> &str {
    node.resources.networks.iter().map(|network| network.ip.as_str()).find(|ip| !ip.is_empty()).unwrap_or("")
}

pub(crate) fn node_health(node: &Node) -> Health {
    if node.is_unreachable() { Health::Critical } else { Health::Passing }
}

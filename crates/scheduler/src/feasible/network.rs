//! Host networks: each that a port names has to be on the node.

use model::job::{NetworkAsk, PortAsk};
use model::resources::ports;
use model::{Node, TaskGroup};

/// The reason against a node without a network that the group names.
pub fn reason_against(group: &TaskGroup, node: &Node) -> Option<String> {
    let missing = |network: &NetworkAsk| network.mode.starts_with("cni/") && !has_mode(node, &network.mode);
    if group.networks.iter().any(missing) {
        return Some("missing network".to_owned());
    }
    let mut named = asked_ports(group).map(|port| (port, ports::network_name(port, node)));
    let (port, missing) =
        named.find(|(_, name)| name != ports::DEFAULT_HOST_NETWORK && !offers(node, name))?;
    Some(format!("missing host network \"{missing}\" for port \"{}\"", port.label))
}

/// True if a port names its network by an attribute that can differ within a node class.
pub fn escapes_class(group: &TaskGroup) -> bool {
    asked_ports(group).any(|port| super::constraint::escapes(&port.host_network))
}

/// Why a network that the group needs does not work on the node.
pub(super) fn fault_for(group: &TaskGroup, node: &Node) -> Option<&'static str> {
    group.bridges().find_map(|mode| {
        if node.faults.broken_networks.contains(mode) {
            return Some("the node's network is broken");
        }
        node.lacks_ipv6_in(mode).then_some("the node's address is IPv6, and its bridge has only IPv4")
    })
}

fn asked_ports(group: &TaskGroup) -> impl Iterator<Item = &PortAsk> {
    ports::asked(group).flat_map(|ask| ask.reserved_ports.iter().chain(&ask.dynamic_ports))
}

fn has_mode(node: &Node, mode: &str) -> bool {
    node.resources.networks.iter().any(|network| network.mode == mode)
}

fn offers(node: &Node, network: &str) -> bool {
    node.resources.networks.iter().any(|candidate| candidate.aliases.iter().any(|alias| alias == network))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_work_that_needs_a_bridge_without_ipv6_is_refused() {
        let mut node = Node::default();
        node.attributes.insert(model::node::addresses::IPV4_ONLY_ATTRIBUTE.into(), "podman".into());
        let is_refused = |mode: &str, driver: &str| {
            let networks = vec![NetworkAsk { mode: mode.into(), ..NetworkAsk::default() }];
            let tasks = vec![model::Task { driver: driver.into(), ..Default::default() }];
            fault_for(&TaskGroup { networks, tasks, ..TaskGroup::default() }, &node)
                .is_some_and(|why| why.contains("IPv6"))
        };
        assert!(is_refused("host", "podman"));
        assert!(
            !is_refused("bridge", "podman") && !is_refused("host", "docker") && !is_refused("host", "exec")
        );
    }

    #[test]
    fn a_network_that_is_not_there_is_named_with_its_port() {
        let port = PortAsk { label: "a".into(), host_network: "wan".into(), ..PortAsk::default() };
        let network = NetworkAsk { dynamic_ports: vec![port], ..NetworkAsk::default() };
        let group = TaskGroup { networks: vec![network], ..TaskGroup::default() };
        let reason = reason_against(&group, &Node::default());
        assert_eq!(reason.as_deref(), Some("missing host network \"wan\" for port \"a\""));

        let mut group = group;
        group.networks[0].dynamic_ports[0].host_network = "${node.class}".into();
        let mut node = Node { node_class: "lan".into(), ..Node::default() };
        assert_eq!(
            reason_against(&group, &node).as_deref(),
            Some("missing host network \"lan\" for port \"a\"")
        );
        node.resources
            .networks
            .push(model::node::NodeNetwork { aliases: vec!["lan".into()], ..Default::default() });
        assert_eq!(reason_against(&group, &node), None);
    }
}

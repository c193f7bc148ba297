//! Finds the interfaces of a node's addresses and host networks that are down or have no carrier.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use model::Node;
use runtime::network::Link;

use crate::options::Options;

#[derive(Default)]
pub(super) struct LinkWatch {
    /// The node's addresses by their interfaces. A dead link keeps those that it had, because it often loses them, and
    /// its fault would otherwise end with that.
    addresses: BTreeMap<String, BTreeSet<String>>,
}

impl LinkWatch {
    /// A sentence for each dead link. `devices` has the addresses that the machine's interfaces have now.
    pub(super) fn look(
        &mut self,
        options: &Options,
        node: &Node,
        devices: &[(String, Vec<IpNet>)],
        links: &BTreeMap<String, Link>,
    ) -> Vec<String> {
        let is_up = |device: &String| links.get(device) == Some(&Link::Up);
        self.addresses.retain(|device, _| links.contains_key(device) && !is_up(device));
        for network in node.resources.networks.iter().filter(|network| !network.ip.is_empty()) {
            self.addresses.entry(network.device.clone()).or_default().insert(network.ip.clone());
        }
        let working = devices.iter().filter(|(device, _)| is_up(device)).flat_map(|(_, all)| all);
        let working = Vec::from_iter(working.map(|address| address.addr().to_string()));
        let named = options.host_networks.values().map(|network| &network.interface);
        let named = Vec::from_iter(named.chain(&options.network_interface));
        let fault = |(device, link): (&String, &Link)| {
            let what = match link {
                Link::Up | Link::Idle => return None,
                Link::NoCarrier => "has no carrier",
                Link::Down => "is down",
            };
            // An address may have moved to another interface.
            let mut own = self.addresses.get(device).into_iter().flatten();
            match own.find(|address| !working.contains(address)) {
                Some(address) => Some(format!("The interface {device} with the address {address} {what}")),
                None => named.contains(&device).then(|| format!("The interface {device} {what}")),
            }
        };
        links.iter().filter_map(fault).collect()
    }
}

#[cfg(test)]
mod tests {
    use model::node::{HostNetwork, NodeNetwork};

    use super::*;

    const PUBLIC: &str = "203.0.113.1";

    fn node_with_public_address() -> Node {
        let mut node = Node::default();
        let network = NodeNetwork { device: "eth1".into(), ip: PUBLIC.into(), ..NodeNetwork::default() };
        node.resources.networks.push(network);
        node
    }

    fn links(eth1: Link) -> BTreeMap<String, Link> {
        [("eth0".into(), Link::Up), ("eth1".into(), eth1), ("unused".into(), Link::Down)].into()
    }

    #[test]
    fn a_dead_link_stays_a_fault_when_the_node_has_lost_its_address_and_until_it_is_up() {
        let (mut watch, options, bare) = (LinkWatch::default(), Options::default(), Node::default());
        assert!(watch.look(&options, &node_with_public_address(), &[], &links(Link::Idle)).is_empty());
        assert_eq!(
            watch.look(&options, &bare, &[], &links(Link::NoCarrier)),
            ["The interface eth1 with the address 203.0.113.1 has no carrier"]
        );
        for link in [Link::Up, Link::Down] {
            assert!(watch.look(&options, &bare, &[], &links(link)).is_empty());
        }
    }

    #[test]
    fn an_address_that_has_moved_to_a_working_interface_is_no_fault() {
        let devices = [("eth0".to_owned(), vec![format!("{PUBLIC}/24").parse().unwrap()])];
        let (options, node) = (Options::default(), node_with_public_address());
        assert!(LinkWatch::default().look(&options, &node, &devices, &links(Link::Down)).is_empty());
    }

    #[test]
    fn the_interface_of_a_host_network_counts_without_an_address() {
        let public = HostNetwork { interface: "eth1".into(), ..HostNetwork::default() };
        let options = Options { host_networks: [("public".into(), public)].into(), ..Options::default() };
        let faults = LinkWatch::default().look(&options, &Node::default(), &[], &links(Link::Down));
        assert_eq!(faults, ["The interface eth1 is down"]);
    }
}

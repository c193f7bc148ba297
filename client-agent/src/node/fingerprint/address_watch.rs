//! Gives a node the new addresses of its network device when it has lost one, as after a new DHCP lease, and
//! reports its dead links.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use model::Node;
use model::condition::ConditionKind;
use model::node::addresses::PUBLIC_IPV6_ATTRIBUTE;
use tokio::sync::watch;

use super::link_watch::LinkWatch;
use super::network::{note_public_ipv6, public_ipv6, take_addresses, usable};
use crate::node::live::LiveNode;
use crate::options::Options;

const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// `options` are those of the last reload.
pub(crate) async fn watch(options: watch::Receiver<Options>, live: Arc<LiveNode>) {
    let mut has_lost_one = false;
    let mut link_watch = LinkWatch::default();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        // The start has logged why this fails.
        let _ = super::network::keep_own_device(&options.borrow());
        let Ok(devices) = runtime::network::devices() else { continue };
        let devices: Vec<_> = devices.into_iter().collect();
        let known = live.now();
        if let Ok(links) = runtime::network::links() {
            let dead = link_watch.look(&options.borrow(), &known, &devices, &links);
            live.set_faults(ConditionKind::LinkDown, dead);
        }
        // A router may announce the IPv6 prefix only after the agent has started.
        if public_ipv6(&known.resources).as_ref() != known.attributes.get(PUBLIC_IPV6_ATTRIBUTE) {
            live.change(|node| note_public_ipv6(&mut node.attributes, &node.resources));
        }
        // An address that only comes, such as a floating one, is not the node's. But a lost one may return.
        has_lost_one |=
            lacks_an_address(&known, &devices) || !known.attributes.contains_key("unique.network.ip-address");
        if !has_lost_one {
            continue;
        }
        let (options, mut found) = (options.borrow().clone(), (*known).clone());
        follow(&options, &devices, &mut found);
        if found.resources.networks != known.resources.networks {
            tracing::warn!("the node's addresses have changed");
            live.change(|node| follow(&options, &devices, node));
        }
    }
}

/// `None` if the agent has started before its device had an address.
fn own_device(node: &Node) -> Option<String> {
    node.resources
        .networks
        .first()
        .filter(|network| !network.ip.is_empty())
        .map(|network| network.device.clone())
}

fn lacks_an_address(node: &Node, devices: &[(String, Vec<IpNet>)]) -> bool {
    let present: Vec<_> = devices.iter().flat_map(|(_, addresses)| addresses).map(IpNet::addr).collect();
    node.resources
        .networks
        .iter()
        .filter_map(|network| network.ip.parse().ok())
        .any(|ip| !present.contains(&ip))
}

/// Changes nothing while the device has no address, or a pulled cable would move the node to its loopback address.
fn follow(options: &Options, devices: &[(String, Vec<IpNet>)], node: &mut Node) {
    // The device of a single address may have public ones too, which tasks must not get.
    if let Some(ip) = options.network_interface.as_ref().and_then(|name| name.parse::<IpAddr>().ok()) {
        if devices.iter().flat_map(|(_, addresses)| addresses).any(|address| address.addr() == ip) {
            take_addresses(options, devices.to_vec(), &mut node.attributes, &mut node.resources);
        }
        return;
    }
    let own = own_device(node)
        .or_else(|| options.network_interface.clone())
        .or_else(runtime::network::default_device);
    if devices.iter().any(|(device, addresses)| Some(device) == own.as_ref() && addresses.iter().any(usable))
    {
        let options = Options { network_interface: own, ..options.clone() };
        take_addresses(&options, devices.to_vec(), &mut node.attributes, &mut node.resources);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn machine(addresses: &[&str]) -> Vec<(String, Vec<IpNet>)> {
        let device = |name: &str, addresses: &[&str]| {
            (name.to_owned(), addresses.iter().map(|text| text.parse().unwrap()).collect())
        };
        vec![device("eth0", addresses), device("lo", &["127.0.0.1/8"])]
    }

    #[test]
    fn a_node_with_a_single_address_takes_no_other_of_its_device() {
        let options = Options { network_interface: Some("10.0.0.5".into()), ..Options::default() };
        let mut node = Node::default();
        for addresses in [&["10.0.0.5/24"][..], &["203.0.113.5/24"], &["10.0.0.5/24", "203.0.113.5/24"]] {
            follow(&options, &machine(addresses), &mut node);
            assert_eq!(
                Vec::from_iter(node.resources.networks.iter().map(|one| one.ip.as_str())),
                ["10.0.0.5"]
            );
        }
    }

    #[test]
    fn a_node_follows_its_device_and_never_moves_to_another() {
        let (options, mut node) = (Options::default(), Node::default());
        take_addresses(&options, machine(&["10.0.0.5/24"]), &mut node.attributes, &mut node.resources);
        assert!(!lacks_an_address(&node, &machine(&["10.0.0.2/24", "10.0.0.5/24"])));
        for (addresses, expected) in [(&[][..], "10.0.0.5"), (&["10.0.0.6/24"], "10.0.0.6")] {
            assert!(lacks_an_address(&node, &machine(addresses)));
            follow(&options, &machine(addresses), &mut node);
            assert_eq!(node.resources.networks[0].ip, expected);
        }
    }
}

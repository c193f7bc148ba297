//! Addresses on which tasks are reached.

use std::net::IpAddr;

use drivers::network::own_device;
use ipnet::IpNet;
use model::node::addresses::{OWN_DEVICE, PUBLIC_HOST_NETWORK, PUBLIC_IPV6_ATTRIBUTE};
use model::node::{HostNetwork, NodeNetwork, NodeResources};
use model::resources::ports::DEFAULT_HOST_NETWORK;
use runtime::network::{default_device, devices, global_ipv6_of, is_local_device};
use sorting::SliceOrder;

use super::{Attributes, put};
use crate::options::Options;

/// The link speed reported to old clients when it is unknown, Mbit/s.
const MBITS: i64 = 1000;

pub(super) fn fingerprint(options: &Options, attributes: &mut Attributes, resources: &mut NodeResources) {
    if let Err(error) = keep_own_device(options) {
        tracing::warn!(%error, "cannot make the device {OWN_DEVICE} for the ports of tasks");
    }
    let devices = devices().inspect_err(|why| tracing::warn!("{why}"));
    take_addresses(options, devices.into_iter().flatten().collect(), attributes, resources);
}

/// Makes the agent's own device if the configuration names it. No boot does, and an operator may have deleted it.
pub(super) fn keep_own_device(options: &Options) -> std::io::Result<()> {
    if options.network_interface.as_deref() == Some(OWN_DEVICE) { own_device::make() } else { Ok(()) }
}

/// A node with only the addresses that the agent will give it.
pub(crate) fn addresses_alone(options: &Options) -> model::Node {
    let mut node = model::Node::default();
    fingerprint(options, &mut node.attributes, &mut node.resources);
    node
}

pub(super) fn take_addresses(
    options: &Options,
    devices: Vec<(String, Vec<IpNet>)>,
    attributes: &mut Attributes,
    resources: &mut NodeResources,
) {
    let mut chosen = choose(options, devices.clone(), default_device().as_deref());
    if chosen.is_empty() {
        tracing::warn!("no network interface with an address: jobs that ask for ports cannot be placed here");
    }
    if let Some(first) = chosen.first() {
        put(attributes, "unique.network.ip-address", &first.ip);
    }
    for (name, wanted) in &options.host_networks {
        name_addresses(&mut chosen, &devices, name, wanted);
    }
    if let Some(mbits) = options.network_mbits {
        chosen.iter_mut().for_each(|network| network.mbits = mbits);
    }
    chosen.extend(resources.networks.drain(..).filter(|network| network.mode != "host"));
    resources.networks = chosen;
    note_public_ipv6(attributes, resources);
}

/// The IPv6 address beside the public IPv4 address. `None` if the scheduler gives out its ports itself.
pub(super) fn public_ipv6(resources: &NodeResources) -> Option<String> {
    let public = resources.networks.iter().find(|network| network.has_name(PUBLIC_HOST_NETWORK))?;
    let address = global_ipv6_of(&public.device)?.to_string();
    resources.networks.iter().all(|network| network.ip != address).then_some(address)
}

pub(super) fn note_public_ipv6(attributes: &mut Attributes, resources: &NodeResources) {
    match public_ipv6(resources) {
        Some(address) => put(attributes, PUBLIC_IPV6_ATTRIBUTE, &address),
        None => drop(attributes.remove(PUBLIC_IPV6_ATTRIBUTE)),
    }
}

/// Labels addresses with their host network. Addresses of other devices are available only under that name.
fn name_addresses(
    chosen: &mut Vec<NodeNetwork>,
    devices: &[(String, Vec<IpNet>)],
    name: &str,
    wanted: &HostNetwork,
) {
    let of_device = |device: &String| wanted.interface.is_empty() || *device == wanted.interface;
    for (device, addresses) in devices.iter().filter(|(device, _)| of_device(device)) {
        let mine = |address: &&IpNet| usable(address) && within(address.addr(), &wanted.cidr);
        for address in addresses.iter().filter(mine) {
            let ip = address.addr().to_string();
            if let Some(known) = chosen.iter_mut().find(|network| network.ip == ip) {
                known.aliases.push(name.to_owned());
            } else {
                chosen.push(network(device, address, name));
            }
        }
    }
}

/// True if the address is in a CIDR range such as `10.0.0.0/8`. An empty range matches all.
fn within(address: IpAddr, range: &str) -> bool {
    range.is_empty() || range.parse::<IpNet>().is_ok_and(|range| range.contains(&address))
}

fn network(device: &str, address: &IpNet, alias: &str) -> NodeNetwork {
    NodeNetwork {
        mode: "host".to_owned(),
        device: device.to_owned(),
        cidr: address.to_string(),
        ip: address.addr().to_string(),
        mbits: MBITS,
        aliases: vec![alias.to_owned()],
    }
}

fn choose(
    options: &Options,
    mut devices: Vec<(String, Vec<IpNet>)>,
    default_device: Option<&str>,
) -> Vec<NodeNetwork> {
    let loopback = |addresses: &[IpNet]| addresses.iter().any(|address| address.addr().is_loopback());
    let wanted = options.network_interface.as_deref().filter(|name| !name.is_empty());
    match wanted {
        Some(name) => match name.parse::<IpAddr>() {
            Ok(ip) => devices.iter_mut().for_each(|(_, all)| all.retain(|address| address.addr() == ip)),
            Err(_) => devices.retain(|(device, _)| device == name),
        },
        None if options.dev => devices.retain(|(_, addresses)| loopback(addresses)),
        None => {
            // One device is taken; `lo` only on a host that has no other.
            devices.order_by_key(|(device, addresses)| {
                (loopback(addresses), Some(device.as_str()) != default_device, is_local_device(device))
            });
        }
    }
    let device = devices.into_iter().find(|(_, addresses)| addresses.iter().any(usable));
    let Some((device, mut addresses)) = device else {
        return Vec::new();
    };
    addresses.retain(usable);
    addresses.order_by_key(|address| {
        (
            address.addr().is_ipv6() != options.prefers_ipv6,
            address.addr().is_loopback() && !options.dev,
            address.addr(),
        )
    });
    addresses.iter().map(|address| network(&device, address, DEFAULT_HOST_NETWORK)).collect()
}

/// Link-local addresses mean nothing on another host.
pub(super) fn usable(address: &IpNet) -> bool {
    match address.addr() {
        IpAddr::V4(v4) => !v4.is_link_local() && !v4.is_unspecified(),
        IpAddr::V6(v6) => !v6.is_unicast_link_local() && !v6.is_unspecified(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> IpNet {
        IpNet::new(text.parse().unwrap(), 24).unwrap()
    }

    fn ips(options: &Options, default: Option<&str>) -> Vec<String> {
        let devices = vec![
            ("docker0".to_owned(), vec![address("172.17.0.1")]),
            ("eth0".to_owned(), vec![address("fe80::1"), address("fd00::5"), address("10.0.0.5")]),
            ("lo".to_owned(), vec![address("127.0.0.1"), address("::1")]),
        ];
        choose(options, devices, default).into_iter().map(|network| network.ip).collect()
    }

    #[test]
    fn one_device_is_chosen() {
        let plain = Options::default();
        assert_eq!(ips(&plain, Some("eth0")), ["10.0.0.5", "fd00::5"]);
        assert_eq!(ips(&plain, None), ["10.0.0.5", "fd00::5"]);
        assert_eq!(ips(&Options { dev: true, ..Options::default() }, Some("eth0")), ["127.0.0.1", "::1"]);
        assert_eq!(ips(&Options { prefers_ipv6: true, ..Options::default() }, None), ["fd00::5", "10.0.0.5"]);
        let named = Options { network_interface: Some("docker0".into()), ..Options::default() };
        assert_eq!(ips(&named, Some("eth0")), ["172.17.0.1"]);
        let single = Options { network_interface: Some("10.0.0.5".into()), ..Options::default() };
        assert_eq!(ips(&single, None), ["10.0.0.5"]);
        let absent = Options { network_interface: Some("wlan7".into()), ..Options::default() };
        assert!(ips(&absent, Some("eth0")).is_empty());
    }

    #[test]
    fn host_networks_name_addresses() {
        let devices = vec![("lo".to_owned(), vec![address("127.0.0.1"), address("10.213.0.1")])];
        let mut chosen = choose(&Options { dev: true, ..Options::default() }, devices.clone(), None);
        let mut add = |name: &str, cidr: &str, devices: &[(String, Vec<IpNet>)]| {
            let wanted = HostNetwork { cidr: cidr.into(), ..HostNetwork::default() };
            name_addresses(&mut chosen, devices, name, &wanted);
        };
        add("lan", "10.213.0.0/24", &devices);
        add(
            "wan",
            "192.0.2.0/24",
            &[("eth0".to_owned(), vec![address("192.0.2.7"), address("198.51.100.1")])],
        );
        let named: Vec<_> =
            chosen.iter().map(|address| (address.ip.as_str(), address.aliases.join(","))).collect();
        let expected = [("10.213.0.1", "default,lan"), ("127.0.0.1", "default"), ("192.0.2.7", "wan")];
        assert_eq!(named, expected.map(|(ip, aliases)| (ip, aliases.to_owned())));
    }
}

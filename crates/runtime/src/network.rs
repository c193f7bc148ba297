//! The addresses of this machine, and the templates with which a configuration chooses among them.

mod attribute;
mod ipv6;
mod link;
#[cfg(target_os = "linux")]
mod local_socket;
mod pipeline;
mod ranges;
mod route;
mod select;
mod template;

pub use ipv6::global_ipv6_of;
pub use link::{Link, links};
#[cfg(target_os = "linux")]
pub use local_socket::LocalSocket;
pub use route::default_device;
pub use template::{NO_MATCH, render};

use ipnet::IpNet;
use nix::net::if_::InterfaceFlags;
use nix::sys::socket::SockaddrStorage;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Beginnings of the names of bridges and links that lead to this machine's own containers and virtual machines.
const LOCAL_DEVICES: [&str; 8] = ["docker", "drover", "br-", "veth", "virbr", "nomad", "cni", "podman"];

/// One address of one interface.
#[derive(Debug, Clone)]
struct Address {
    device: String,
    net: IpNet,
    flags: InterfaceFlags,
    /// The default route leads through its interface.
    default: bool,
}

/// Whether a device's name says that other machines do not reach it.
pub fn is_local_device(name: &str) -> bool {
    LOCAL_DEVICES.iter().any(|prefix| name.starts_with(prefix))
}

/// Whether the internet cannot reach an address.
pub fn is_private(ip: IpAddr) -> bool {
    match ip {
        // 100.64.0.0/10 is the range of carriers' NAT, and of Tailscale.
        IpAddr::V4(v4) => v4.is_private() || v4.is_loopback() || matches!(v4.octets(), [100, 64..128, ..]),
        IpAddr::V6(v6) => v6.is_unique_local() || v6.is_loopback(),
    }
}

/// Whether an address is one of this machine's.
pub fn is_own(ip: IpAddr) -> bool {
    ip.is_loopback() || addresses().is_ok_and(|all| all.iter().any(|address| address.ip() == ip))
}

/// Whether this machine has an IPv4 address that other machines may reach.
pub fn has_ipv4() -> bool {
    let is_outward = |address: &Address| address.default || !is_local_device(&address.device);
    addresses()
        .is_ok_and(|all| all.iter().any(|one| one.ip().is_ipv4() && one.is_reachable() && is_outward(one)))
}

/// Whether this machine has an interface of that name with an address.
pub fn has_device(name: &str) -> bool {
    addresses().is_ok_and(|all| all.iter().any(|address| address.device == name))
}

/// The addresses of each interface that has some, by its name.
///
/// # Errors
///
/// Fails if the kernel does not list its interfaces.
pub fn devices() -> Result<BTreeMap<String, Vec<IpNet>>, String> {
    let mut devices = BTreeMap::<_, Vec<_>>::new();
    for address in addresses()? {
        devices.entry(address.device).or_default().push(address.net);
    }
    Ok(devices)
}

/// The same without their subnets. It is empty if the kernel does not list its interfaces.
pub fn device_addresses() -> BTreeMap<String, Vec<IpAddr>> {
    let mut devices = BTreeMap::<_, Vec<_>>::new();
    for address in addresses().unwrap_or_default() {
        devices.entry(address.device).or_default().push(address.net.addr());
    }
    devices
}

/// The address that other machines most likely reach, for a host without an IPv4 default route.
pub fn likeliest_ip() -> Option<IpAddr> {
    let rank = |address: &Address| {
        (!address.default, is_local_device(&address.device), !address.is_private(), address.ip().is_ipv6())
    };
    addresses().ok()?.into_iter().filter(Address::is_reachable).min_by_key(rank).map(|address| address.ip())
}

fn addresses() -> Result<Vec<Address>, String> {
    let default = default_device();
    let ip = |address: SockaddrStorage| {
        let v4 = address.as_sockaddr_in().map(|v4| IpAddr::from(v4.ip()));
        v4.or_else(|| address.as_sockaddr_in6().map(|v6| v6.ip().into()))
    };
    let listed =
        nix::ifaddrs::getifaddrs().map_err(|error| format!("cannot list the interfaces: {error}"))?;
    let found = listed.filter_map(|interface| {
        let net = IpNet::with_netmask(ip(interface.address?)?, ip(interface.netmask?)?).ok()?;
        let default = default.as_ref() == Some(&interface.interface_name);
        Some(Address { device: interface.interface_name, net, flags: interface.flags, default })
    });
    Ok(found.collect())
}

impl Address {
    fn ip(&self) -> IpAddr {
        self.net.addr()
    }

    fn is_private(&self) -> bool {
        ranges::contain(ranges::SPECIAL, self.ip())
    }

    fn is_forwardable(&self) -> bool {
        !ranges::contain(ranges::NOT_FORWARDED, self.ip())
    }

    fn is_reachable(&self) -> bool {
        self.is_forwardable() && self.flags.contains(InterfaceFlags::IFF_UP)
    }
}

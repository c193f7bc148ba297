//! Chooses the addresses of a machine: one for the agent, one for tasks, and one for the ports that jobs make public.

use super::error::SetupError;
use commands::console::Console;
use config::{Config, DeviceAddresses, FollowedAddress};
use ipnet::IpNet;
use model::node::addresses::OWN_DEVICE;
use nix::net::if_::InterfaceFlags;
use runtime::network::{default_device, is_local_device, is_private};
use sorting::Inserted;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};

/// The beginnings of the names of devices that other container systems make.
const OTHER_BRIDGES: [&str; 7] = ["cali", "cilium", "flannel", "incusbr", "kube", "lxcbr", "lxdbr"];

#[derive(Debug, Clone, Copy)]
pub(super) struct Addresses {
    pub(super) agent: IpAddr,
    /// The default host network, which is never a public address. `None` if the machine has no private one.
    pub(super) tasks: Option<IpAddr>,
    /// The host network `public`.
    pub(super) public: IpAddr,
}

impl Addresses {
    /// The value of `network_interface`. Only root can make a device, or run a task in a bridge.
    pub(super) fn task_interface(&self) -> String {
        match self.tasks {
            Some(ip) => ip.to_string(),
            None if nix::unistd::geteuid().is_root() => OWN_DEVICE.to_owned(),
            None => Ipv4Addr::LOCALHOST.to_string(),
        }
    }

    /// The value of `follow_addresses`. It lacks the address that the user has `given`, and one that shares its device
    /// with others of its kind, as a floating address does.
    pub(super) fn followed(&self, given: Option<IpAddr>, devices: &DeviceAddresses) -> BTreeSet<String> {
        let chosen = [Some(self.agent), self.tasks, Some(self.public)].into_iter().flatten();
        let chosen = chosen.filter(|ip| Some(*ip) != given && !ip.is_loopback());
        chosen.filter_map(|ip| Some(FollowedAddress::find(ip, devices)?.to_string())).inserted()
    }
}

pub(super) struct Interfaces {
    addresses: Vec<(String, IpAddr)>,
    default_device: Option<String>,
}

impl Interfaces {
    /// The addresses of the devices that are up.
    pub(super) fn read() -> Result<Interfaces, SetupError> {
        let up = nix::ifaddrs::getifaddrs()?.filter(|one| one.flags.contains(InterfaceFlags::IFF_UP));
        let addresses = up.filter_map(|one| {
            let address = one.address?;
            let v4 = address.as_sockaddr_in().map(|v4| IpAddr::from(v4.ip()));
            Some((one.interface_name, v4.or_else(|| Some(address.as_sockaddr_in6()?.ip().into()))?))
        });
        Ok(Interfaces { addresses: addresses.collect(), default_device: default_device() })
    }

    /// The agent's address. If several are equally likely, a user at a terminal chooses.
    pub(super) fn choose(&self, console: Console) -> Result<IpAddr, SetupError> {
        match self.candidates()[..] {
            [] => Err(SetupError::NoAddress),
            [(_, only)] => Ok(*only),
            ref several => {
                let shown: Vec<_> = several.iter().map(|(device, ip)| format!("{ip} ({device})")).collect();
                let chosen = ask(&shown, console).and_then(|answer| {
                    let by_number = || Some(several.get(answer.parse::<usize>().ok()?.checked_sub(1)?)?.1);
                    answer.parse().ok().or_else(by_number)
                });
                chosen.ok_or_else(|| SetupError::SeveralAddresses(shown.join(", ")))
            }
        }
    }

    /// The addresses of a machine whose agent has this one.
    pub(super) fn around(&self, agent: IpAddr) -> Result<Addresses, SetupError> {
        let loopback = Ipv4Addr::LOCALHOST.into();
        if agent.is_loopback() {
            return Ok(Addresses { agent, tasks: Some(loopback), public: loopback });
        }
        if !self.addresses.iter().any(|(_, ip)| *ip == agent) {
            return Err(SetupError::ForeignAddress(agent));
        }
        let private =
            [agent].into_iter().chain(self.reachable().map(|(_, ip)| *ip)).find(|ip| is_private(*ip));
        // Behind a router or a cloud's NAT, visitors arrive at the private address of the default route.
        let public = self.reachable().min_by_key(|(device, ip)| {
            let is_default = Some(device) == self.default_device.as_ref();
            (is_private(*ip) && !is_default, ip.is_ipv6(), is_private(*ip), !is_default, *ip != agent)
        });
        Ok(Addresses { agent, tasks: private, public: public.map_or(agent, |(_, ip)| *ip) })
    }

    /// The addresses of the best kind: private before public, and then IPv4 before IPv6.
    fn candidates(&self) -> Vec<&(String, IpAddr)> {
        let rank = |(_, ip): &(String, IpAddr)| (!is_private(*ip), ip.is_ipv6());
        let best = self.reachable().map(rank).min();
        self.reachable().filter(|address| Some(rank(address)) == best).collect()
    }

    fn reachable(&self) -> impl Iterator<Item = &(String, IpAddr)> {
        self.addresses.iter().filter(|(device, ip)| {
            let is_bridge =
                is_local_device(device) || OTHER_BRIDGES.iter().any(|name| device.starts_with(name));
            let is_link_local = match ip {
                IpAddr::V4(v4) => v4.is_link_local(),
                IpAddr::V6(v6) => v6.is_unicast_link_local(),
            };
            (!is_bridge || Some(device) == self.default_device.as_ref()) && !is_link_local && device != "lo"
        })
    }
}

/// The address from which this machine reaches `host:port`. Connecting a UDP socket sends no packet.
pub(super) fn towards(server: &str) -> Result<IpAddr, SetupError> {
    let source = |target: SocketAddr| {
        let any =
            if target.is_ipv4() { IpAddr::from(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
        let socket = UdpSocket::bind((any, 0))?;
        socket.connect(target)?;
        Ok(socket.local_addr()?.ip())
    };
    let found = server.to_socket_addrs().and_then(|targets| {
        let best = targets
            .map(source)
            .min_by_key(|own: &io::Result<IpAddr>| own.as_ref().map_or(2, |ip| u8::from(ip.is_ipv6())));
        best.unwrap_or_else(|| Err(io::ErrorKind::NotFound.into()))
    });
    found.map_err(|source| SetupError::NoRoute { server: server.to_owned(), source })
}

/// One of this machine's addresses, with the length of its subnet.
pub(super) fn with_subnet(ip: IpAddr) -> Option<IpNet> {
    runtime::network::devices().ok()?.into_values().flatten().find(|address| address.addr() == ip)
}

/// The address at which a configuration lets others reach the API.
pub(super) fn advertised(config: &Config) -> Result<IpAddr, SetupError> {
    let address = config.http_advertise(config.ports.http)?;
    let found =
        address.to_socket_addrs().map_err(|source| SetupError::NoRoute { server: address.clone(), source });
    Ok(found?.next().ok_or(SetupError::NoAddress)?.ip())
}

/// `None` without a terminal.
fn ask(choices: &[String], console: Console) -> Option<String> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return None;
    }
    (1..).zip(choices).for_each(|(number, choice)| console.error(format!("  {number}: {choice}")));
    console.error("At which address do the other machines reach this one? Type its number.");
    Some(io::stdin().lines().next()?.ok()?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A machine whose default route leads through `eth0`.
    fn machine(devices: &str) -> Interfaces {
        let pairs = ["lo=127.0.0.1", "eth0=fe80::1", "lxdbr0=10.9.0.1"].into_iter().chain(devices.split(' '));
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap());
        let addresses = pairs.map(|(device, ip)| (device.to_owned(), ip.parse().unwrap())).collect();
        Interfaces { addresses, default_device: Some("eth0".to_owned()) }
    }

    #[test]
    fn tasks_never_get_a_public_address_by_default() {
        for (devices, expected) in [
            ("docker0=172.17.0.1 eth0=10.0.0.1 eth0=2001:db8::1", "10.0.0.1 10.0.0.1 10.0.0.1"),
            ("eth0=203.0.113.1 eth1=10.0.0.1", "10.0.0.1 10.0.0.1 203.0.113.1"),
            ("eth0=10.0.0.1 eth0=203.0.113.1", "10.0.0.1 10.0.0.1 203.0.113.1"),
            ("eth0=2001:db8::1 tailscale0=100.70.0.1", "100.70.0.1 100.70.0.1 2001:db8::1"),
            ("eth0=203.0.113.1 docker0=172.17.0.1", "203.0.113.1 none 203.0.113.1"),
            ("eth0=203.0.113.1 eth0=2001:db8::1", "203.0.113.1 none 203.0.113.1"),
        ] {
            let machine = machine(devices);
            let [(_, only)] = machine.candidates()[..] else { panic!("{devices} is ambiguous") };
            let Addresses { agent, tasks, public } = machine.around(*only).unwrap();
            let tasks = tasks.map_or("none".to_owned(), |ip| ip.to_string());
            assert_eq!(format!("{agent} {tasks} {public}"), expected);
        }
    }

    #[test]
    fn an_address_is_not_guessed() {
        assert_eq!(machine("eth0=10.0.2.15 eth1=192.168.56.2").candidates().len(), 2);
        assert!(machine("docker0=172.17.0.1").candidates().is_empty());
        assert!(machine("eth0=10.0.0.1").around(Ipv4Addr::UNSPECIFIED.into()).is_err());
    }
}

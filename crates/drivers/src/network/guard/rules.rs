//! What the guard closes, and the script of nftables that says so. Pure.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use ipnet::IpNet;

use crate::firewall::nft::{chain, joined, replacing};

/// Where clouds give a machine its credentials and its user data.
pub const CLOUD_METADATA: [IpAddr; 7] = [
    // AWS, Azure, Google Cloud, Hetzner, DigitalOcean, Oracle, OpenStack and most others.
    IpAddr::V4(Ipv4Addr::new(169, 254, 169, 254)),
    // AWS and Google Cloud over IPv6.
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254)),
    IpAddr::V6(Ipv6Addr::new(0xfd20, 0xce, 0, 0, 0, 0, 0, 0x254)),
    // Scaleway.
    IpAddr::V4(Ipv4Addr::new(169, 254, 42, 42)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0x42, 0, 0, 0, 0, 0, 0x42)),
    // Tencent and Alibaba.
    IpAddr::V4(Ipv4Addr::new(169, 254, 0, 23)),
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
];
/// The ranges of `runtime::network::is_private` that can arrive from another machine.
const PRIVATE: [(&str, &str); 2] =
    [("ip", "{ 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 }"), ("ip6", "fc00::/7")];

/// The default closes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rules {
    pub private: Option<PrivatePorts>,
    /// Tasks with a network of their own reach only port 53 of these, which is Google Cloud's resolver.
    pub metadata: Vec<IpAddr>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PrivatePorts {
    /// They are closed on every address of the machine, because most programs listen on all.
    pub ports: BTreeSet<u16>,
    /// Where one of these numbers is public, or another program's.
    pub openings: BTreeSet<Opening>,
    /// Private ports that are closed although an opening covers them.
    pub despite_openings: BTreeSet<SocketAddr>,
    /// Addresses on which no port is closed.
    pub open_addresses: BTreeSet<IpAddr>,
    /// Their callers pass. Visitors get no route into them.
    pub bridges: BTreeSet<String>,
    /// On these, a private address does not make a caller a neighbour, because anyone on the link can take one.
    pub public_devices: BTreeSet<String>,
    /// Bridges need forwarding, which would make the machine a router from the public devices into this one.
    pub private_device: Option<String>,
    /// The addresses of the cluster's machines, some of which may have no other way here.
    pub machines: BTreeSet<IpAddr>,
    pub trusted_networks: Vec<IpNet>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Opening {
    /// An unspecified address stands for all of its family.
    pub address: SocketAddr,
    pub protocol: Protocol,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    Tcp,
    Udp,
}

impl Protocol {
    pub const ALL: [Protocol; 2] = [Protocol::Tcp, Protocol::Udp];

    pub fn as_str(self) -> &'static str {
        match self {
            Protocol::Tcp => "tcp",
            Protocol::Udp => "udp",
        }
    }
}

impl Rules {
    pub(super) fn script(&self, table: &str) -> String {
        let mut parts = Vec::from_iter(self.private.iter().flat_map(PrivatePorts::parts));
        if !self.metadata.is_empty() {
            let mut rules = vec![
                "iif lo accept".to_owned(),
                "ct direction reply accept".to_owned(),
                "meta l4proto { tcp, udp } th dport 53 accept".to_owned(),
            ];
            // A client that is refused tries its next source of credentials at once.
            rules.extend(self.metadata.iter().map(|ip| format!("{} daddr {ip} reject", family(*ip))));
            // Some clouds serve it from a process on the machine itself.
            for hook in ["forward", "input"] {
                parts.push(chain(&format!("metadata_{hook}"), Some(hook), &rules));
            }
        }
        replacing(table, &parts)
    }
}

impl PrivatePorts {
    fn parts(&self) -> [String; 3] {
        let mut rules = self.callers_that_pass();
        rules.push(
            "fib daddr type { local, broadcast, multicast, anycast } meta l4proto { tcp, udp } th dport @ports \
             goto private_port"
                .to_owned(),
        );
        rules.extend(PRIVATE.map(|(family, ranges)| format!("{family} daddr != {ranges} accept")));
        rules.extend(devices(&self.bridges).map(|bridges| format!("fib daddr oifname {bridges} drop")));
        if let (Some(public), Some(private)) = (devices(&self.public_devices), &self.private_device) {
            rules.push(format!("iifname {public} fib daddr oifname {private:?} drop"));
        }
        let elements =
            braced(joined(&self.ports)).map(|all| format!("elements = {all};")).unwrap_or_default();
        [
            format!("set ports {{ type inet_service; {elements} }}"),
            chain("private_port", None, &self.verdicts()),
            chain("prerouting", Some("prerouting"), &rules),
        ]
    }

    fn callers_that_pass(&self) -> Vec<String> {
        // A visitor's connection from a moment without rules is not spared, so only replies are. IPsec delivers a
        // private network's packets on the public device.
        let always = ["iif lo", "ct direction reply", "ct state related", "meta ipsec exists"];
        let mut rules = Vec::from(always.map(|packets| format!("{packets} accept")));
        rules.extend(devices(&self.bridges).map(|bridges| format!("iifname {bridges} accept")));
        let not_public =
            devices(&self.public_devices).map(|all| format!("iifname != {all} ")).unwrap_or_default();
        for (name, ranges) in PRIVATE {
            let machines = braced(joined(self.machines.iter().filter(|ip| family(**ip) == name)));
            rules.extend(machines.map(|machines| format!("{name} saddr {machines} accept")));
            rules.push(format!("{not_public}{name} saddr {ranges} accept"));
        }
        // The comment keeps the next agent from taking one for a machine.
        let trusted = |range: &IpNet| {
            format!("{} saddr {} accept comment \"trusted\"", family(range.addr()), range.trunc())
        };
        rules.extend(self.trusted_networks.iter().map(trusted));
        rules
    }

    /// What becomes of a visitor's packet for the number of a private port.
    fn verdicts(&self) -> Vec<String> {
        let open = self.open_addresses.iter().map(|ip| format!("{} accept", destination(*ip)));
        let closed = self
            .despite_openings
            .iter()
            .map(|at| format!("{} th dport {} drop", destination(at.ip()), at.port()));
        let openings = self.openings.iter().map(|Opening { address, protocol }| {
            format!("{} {} dport {} accept", destination(address.ip()), protocol.as_str(), address.port())
        });
        open.chain(closed).chain(openings).chain(["drop".to_owned()]).collect()
    }
}

fn family(ip: IpAddr) -> &'static str {
    if ip.is_ipv4() { "ip" } else { "ip6" }
}

fn destination(ip: IpAddr) -> String {
    match ip {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => "meta nfproto ipv4".to_owned(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => "meta nfproto ipv6".to_owned(),
        _ => format!("{} daddr {ip}", family(ip)),
    }
}

/// nft refuses a name that no device can have.
fn devices(names: &BTreeSet<String>) -> Option<String> {
    let possible = names.iter().filter(|name| (1..nix::libc::IFNAMSIZ).contains(&name.len()));
    braced(joined(possible.map(|name| format!("{name:?}"))))
}

/// nft refuses an empty set.
fn braced(list: String) -> Option<String> {
    (!list.is_empty()).then(|| format!("{{ {list} }}"))
}

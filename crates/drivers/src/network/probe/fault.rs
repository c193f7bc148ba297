//! What a test of the network has found, in words and with the commands that fix it. Pure.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use ipnet::IpNet;
use model::node::call_back::CallBack;
use runtime::network::is_private;

use super::{Probe, PublicPort};
use crate::cni::forwarding::Overlap;
use crate::firewall::active::{ActiveFirewall, Hook};
use crate::firewall::advice::{Allowance, Maker, RESTART_DOCKER};
use crate::network::bridges::Bridge;

/// More would only stand between the reader and the command.
const CALLS_NAMED: usize = 2;
/// The servers cut a sentence after 300 characters, which must not happen within a command.
const LINE_MAX: usize = 290;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    OfBridge {
        maker: Maker,
        device: String,
        modes: Vec<&'static str>,
        trouble: Trouble,
    },
    /// Another node reaches no port in the machine's own network. `machines` has that node's address.
    PortsClosed {
        caller: String,
        ports: RangeInclusive<u16>,
        machines: Option<IpNet>,
    },
    LargePacketsLost {
        caller: String,
        device: String,
        mtu: u16,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    RulesGone,
    BridgeGone,
    Overlap(Overlap),
    /// These calls have failed.
    CutOff(Vec<Call>),
    ClosedToVisitors(PublicPort),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Call {
    OwnPort,
    HostPort,
    Resolver,
    LocalServer,
    RemoteServer,
    Outside,
    FromAnotherNode,
}

impl Call {
    fn words(self) -> &'static str {
        match self {
            Call::OwnPort => "call the node's published ports",
            Call::HostPort => "call the node's own address",
            Call::Resolver => "ask the node's resolver",
            Call::LocalServer | Call::RemoteServer => "call a server",
            Call::Outside => "call other machines",
            Call::FromAnotherNode => "be called by other nodes",
        }
    }
}

impl Fault {
    pub(super) fn of_bridge(bridge: &Bridge, device: &str, trouble: Trouble) -> Fault {
        Fault::OfBridge {
            maker: bridge.maker,
            device: device.to_owned(),
            modes: bridge.modes.clone(),
            trouble,
        }
    }

    pub(super) fn of_closed_ports(caller: &CallBack, probe: &Probe<'_>) -> Fault {
        let machines = caller.address.parse().ok().map(|address: IpAddr| {
            private_network(probe.address).filter(|own| own.contains(&address)).unwrap_or(address.into())
        });
        Fault::PortsClosed { caller: caller.caller.clone(), ports: probe.ports.clone(), machines }
    }

    /// The network modes in which no new allocation can work.
    ///
    /// Lost packets break none. Most tasks need only some of the calls, and one firewall usually covers all nodes.
    pub fn broken_modes(&self) -> &[&'static str] {
        match self {
            Fault::OfBridge {
                modes,
                trouble: Trouble::RulesGone | Trouble::BridgeGone | Trouble::Overlap(_),
                ..
            } => modes,
            _ => &[],
        }
    }

    /// Whether it matters to allocations with these network modes.
    pub fn concerns(&self, used: &BTreeSet<String>) -> bool {
        match self {
            Fault::OfBridge { modes, .. } => modes.iter().any(|mode| used.contains(*mode)),
            Fault::PortsClosed { .. } | Fault::LargePacketsLost { .. } => true,
        }
    }

    /// What opens the firewall for the bridge. `address` is that of the node's tasks, with the length of its subnet.
    pub fn allowances(&self, firewall: &ActiveFirewall, address: IpNet) -> Vec<Allowance> {
        let Fault::OfBridge { maker, device, trouble: Trouble::CutOff(calls), .. } = self else {
            return Vec::new();
        };
        firewall.for_bridge(*maker, device, &hooks(calls), private_network(address))
    }

    /// What is wrong and what to do about it, without a final period.
    pub fn sentences(&self, firewall: &ActiveFirewall, address: IpNet) -> String {
        match self {
            Fault::OfBridge { trouble: Trouble::Overlap(overlap), .. } => overlap.to_string(),
            Fault::OfBridge { trouble: Trouble::RulesGone, .. } => {
                format!("Docker's firewall rules are gone. Run `{RESTART_DOCKER}`")
            }
            Fault::OfBridge { device, trouble: Trouble::BridgeGone, .. } => {
                format!("Docker's bridge {device} is gone or down. Run `{RESTART_DOCKER}`")
            }
            Fault::OfBridge { maker, device, trouble: Trouble::CutOff(calls), .. } => {
                let mut commands =
                    Vec::from_iter(self.allowances(firewall, address).into_iter().map(|one| one.command));
                // Docker's own rules come first in the chain FORWARD, so nothing there needs opening.
                if commands.is_empty() && *maker == Maker::Docker && hooks(calls).contains(&Hook::Forward) {
                    commands.push(RESTART_DOCKER.to_owned());
                }
                let calls =
                    Vec::from_iter(calls.iter().take(CALLS_NAMED).map(|call| call.words())).join(", nor ");
                format!(
                    "Tasks on the bridge {device} cannot {calls}. {}",
                    remedy(firewall, &commands, "this machine's")
                )
            }
            Fault::OfBridge { maker, device, trouble: Trouble::ClosedToVisitors(port), .. } => {
                let commands = firewall.for_visitors(*maker, device, port.to);
                format!(
                    "Visitors cannot call {}. {}",
                    port.address,
                    remedy(firewall, &commands, "this machine's")
                )
            }
            Fault::PortsClosed { caller, ports, machines } => {
                let commands = machines.map(|machines| firewall.for_machines(machines)).unwrap_or_default();
                let (first, last, remedy) =
                    (ports.start(), ports.end(), remedy(firewall, &commands, "the network's or the cloud's"));
                format!("The node {caller} cannot call this node's ports {first} to {last}. {remedy}")
            }
            Fault::LargePacketsLost { caller, device, mtu } => format!(
                "Packets of full size are lost between this node and {caller}, so the MTU is wrong. Run \
                 `ip link set dev {device} mtu {mtu}`, do the same on the other machines, and save it in their network settings"
            ),
        }
    }
}

/// The subnet around a private address. The other machines of a public one are strangers.
pub fn private_network(address: IpNet) -> Option<IpNet> {
    let has_neighbours = !address.addr().is_loopback() && address.prefix_len() < address.max_prefix_len();
    (is_private(address.addr()) && has_neighbours).then(|| address.trunc())
}

/// A published port is reached through Docker's proxy on some machines, and by forwarding on others.
fn hooks(calls: &[Call]) -> Vec<Hook> {
    let has = |wanted: &[Call]| calls.iter().any(|call| wanted.contains(call));
    let input = has(&[Call::OwnPort, Call::HostPort, Call::Resolver, Call::LocalServer]);
    let forward = has(&[Call::RemoteServer, Call::Outside, Call::FromAnotherNode])
        || has(&[Call::OwnPort]) && !has(&[Call::HostPort]);
    input.then_some(Hook::Input).into_iter().chain(forward.then_some(Hook::Forward)).collect()
}

/// `whose` names the likeliest firewall if this machine shows none.
fn remedy(firewall: &ActiveFirewall, commands: &[String], whose: &str) -> String {
    if commands.is_empty() {
        return format!(
            "Look for the cause in {whose} firewall. If that is intended, turn off client.probe_networks"
        );
    }
    let is_lost_at_boot =
        commands.iter().any(|command| command.starts_with("nft") || command.starts_with("ip"));
    let saving = if is_lost_at_boot { ". Save those rules, or the next boot loses them" } else { "" };
    let cause = firewall.name().map_or("Docker's firewall rules may be gone".to_owned(), |name| {
        format!("The firewall ({name}) is in the way")
    });
    let mut lines: Vec<String> = Vec::new();
    for command in commands {
        match lines.last_mut().filter(|line| line.len() + command.len() < LINE_MAX) {
            Some(line) => line.extend([" && ", command]),
            None => lines.push(command.clone()),
        }
    }
    format!("{cause}. Run `{}`{saving}", lines.join("`. Run `"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::firewall::active::Filter;

    #[test]
    fn the_command_fits_the_firewall_and_the_bridges_maker() {
        let nft = Filter::Nftables { hook: Hook::Input, chain: "inet filter input".into() };
        let dropping = Filter::Iptables(Hook::Forward);
        for (maker, filters, call, expected) in [
            (Maker::Docker, vec![Filter::Ufw], Call::Resolver, "`ufw allow in on br`"),
            (
                Maker::Podman,
                vec![Filter::Ufw],
                Call::Outside,
                "`ufw route allow in on br && ufw route allow out on br from 10.0.0.0/24`",
            ),
            (
                Maker::Cni,
                vec![Filter::Firewalld],
                Call::Outside,
                "--permanent --zone=trusted --add-interface=br`",
            ),
            (Maker::Docker, vec![Filter::Firewalld], Call::HostPort, "`systemctl restart docker`"),
            (
                Maker::Docker,
                vec![nft, dropping.clone()],
                Call::HostPort,
                "`nft insert rule inet filter input iifname br accept`. Save",
            ),
            (
                Maker::Podman,
                vec![dropping.clone()],
                Call::FromAnotherNode,
                "`iptables -I FORWARD -i br -j ACCEPT && ",
            ),
            (Maker::Docker, vec![dropping], Call::RemoteServer, "`systemctl restart docker`"),
            (Maker::Cni, vec![], Call::Outside, "client.probe_networks"),
        ] {
            let fault = Fault::OfBridge {
                maker,
                device: "br".into(),
                modes: vec!["bridge"],
                trouble: Trouble::CutOff(vec![call]),
            };
            let text = fault.sentences(&ActiveFirewall::of(&filters), "10.0.0.1/24".parse().unwrap());
            assert!(text.contains(expected), "{text}");
            assert!(fault.broken_modes().is_empty());
        }
    }

    #[test]
    fn no_command_is_cut() {
        let chain = "inet a-table-with-a-long-name a-chain-with-a-long-name".to_owned();
        let firewall = ActiveFirewall::of(
            &[Hook::Input, Hook::Forward].map(|hook| Filter::Nftables { hook, chain: chain.clone() }),
        );
        let trouble = Trouble::CutOff(vec![Call::OwnPort]);
        let fault = Fault::OfBridge { maker: Maker::Cni, device: "nomad".into(), modes: Vec::new(), trouble };
        let text = fault.sentences(&firewall, "10.0.0.1/24".parse().unwrap());
        assert!(
            text.matches("nft insert").count() == 4 && text.split(". ").all(|one| one.len() <= 300),
            "{text}"
        );
    }

    #[test]
    fn only_a_private_subnet_is_let_in() {
        for address in ["203.0.113.1/24", "127.0.0.1/8"] {
            assert_eq!(private_network(address.parse().unwrap()), None);
        }
    }
}

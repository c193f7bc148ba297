//! Tests the tasks' networks by sending packets as a task would. See `docs/internals/network-probe.md`.
//!
//! Reading rules cannot do that: it sees neither every table, nor a cloud's firewall, nor a wrong MTU.

mod calls;
pub mod echo;
mod endpoint;
pub mod fault;
pub(crate) mod namespace;
mod outside;

use std::net::{IpAddr, SocketAddr, TcpListener};
use std::ops::RangeInclusive;

use futures::future::BoxFuture;
use ipnet::IpNet;
use model::NodeId;
use model::node::call_back::{Arrival, CallBack};
use runtime::Mint;

use super::Networks;
use super::bridges::Bridge;
use crate::firewall::changes::{self, Changes};
use calls::Targets;
use echo::Echo;
use fault::{Call, Fault, Trouble};
use outside::Outside;

/// So many random ports are tried for each that a test needs.
const PORT_ATTEMPTS: usize = 100;

/// What a test needs to know of its node.
pub struct Probe<'a> {
    pub node: NodeId,
    /// The address of tasks' ports, with the length of its subnet.
    pub address: IpNet,
    /// The device that has this address.
    pub device: String,
    /// The range that firewalls between nodes have to leave open.
    pub ports: RangeInclusive<u16>,
    /// Whether an allocation of the node has this port.
    pub is_taken: &'a (dyn Fn(u16) -> bool + Sync),
    /// The ports that running tasks on Podman's bridge have opened to visitors.
    pub public_ports: Vec<PublicPort>,
    pub resolver: Resolver,
    pub servers: Vec<SocketAddr>,
    /// Has other nodes call these ports of `address`. The list is empty if no node does.
    pub call_back: &'a (dyn Fn(Vec<u16>) -> BoxFuture<'a, Vec<CallBack>> + Sync),
}

/// A port of a task in the host network `public`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublicPort {
    pub address: SocketAddr,
    /// Its number inside the task's network.
    pub to: u16,
}

/// Who answers DNS questions on the bridge of the mode `bridge`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Resolver {
    Absent,
    Agent,
    /// The agent will, but does not run yet.
    Imitated,
}

impl Networks {
    /// Takes a second or two, and some more if packets are lost. A bridge that cannot be tested has no fault.
    pub async fn probe(&self, bridges: &[Bridge], probe: &Probe<'_>) -> Vec<Fault> {
        let mut faults = Vec::new();
        // An engine has one test endpoint at a time, and Docker may have two bridges.
        for bridge in bridges.iter().map(Some).chain(bridges.is_empty().then_some(None)) {
            let Some(ports) = self.hold_ports(probe) else { break };
            for fault in self.probe_one(bridge, ports, probe).await {
                if !faults.contains(&fault) {
                    faults.push(fault);
                }
            }
        }
        self.shared.probed_ports.send_replace(Vec::new());
        faults
    }

    /// One port for the machine's own network, and one to publish.
    fn hold_ports(&self, probe: &Probe<'_>) -> Option<[SocketAddr; 2]> {
        let (mint, count) = (Mint::random(), probe.ports.len() as u64);
        for _ in 0..PORT_ATTEMPTS {
            let ports = [(); 2].map(|()| probe.ports.start() + mint.below(count.max(1)) as u16);
            // An allocation that arrives from now on waits for them.
            self.shared.probed_ports.send_replace(ports.into());
            let addresses = ports.map(|port| SocketAddr::new(probe.address.addr(), port));
            let is_free = |address: &SocketAddr| {
                !(probe.is_taken)(address.port()) && TcpListener::bind(address).is_ok()
            };
            if ports[0] != ports[1] && addresses.iter().all(is_free) {
                return Some(addresses);
            }
        }
        None
    }

    async fn probe_one(
        &self,
        bridge: Option<&Bridge>,
        [host_port, own_port]: [SocketAddr; 2],
        probe: &Probe<'_>,
    ) -> Vec<Fault> {
        let Ok(_host) = Echo::on_machine(host_port) else { return Vec::new() };
        let (endpoint, mut faults) = match bridge {
            Some(bridge) => self.endpoint(bridge, own_port, probe.node).await,
            None => (None, Vec::new()),
        };
        let called = [Some(host_port), endpoint.as_ref().and_then(|one| one.published)];
        let call_back = (probe.call_back)(called.iter().flatten().map(SocketAddr::port).collect());
        let from_inside = async {
            let (endpoint, outside) = (endpoint.as_ref()?, Outside::make().await);
            let outside = outside
                .inspect_err(|error| tracing::debug!(%error, "no namespace stands for the outside"))
                .ok();
            let Probe { resolver, servers, public_ports, .. } = probe;
            let targets =
                Targets { resolver: *resolver, servers, public_ports, host_port, outside: outside.as_ref() };
            Some(calls::make(endpoint, &targets).await)
        };
        let (callers, from_inside) = tokio::join!(call_back, from_inside);
        let best = |port: SocketAddr| {
            let arrivals = callers
                .iter()
                .flat_map(|one| one.arrivals.iter().map(move |(to, arrival)| (*to, *arrival, one)));
            arrivals
                .filter(|(to, ..)| *to == port)
                .map(|(_, arrival, one)| (arrival, one))
                .max_by_key(|(arrival, _)| *arrival)
        };
        let is_closed = best(host_port).filter(|(arrival, _)| *arrival == Arrival::Nothing);
        faults.extend(is_closed.map(|(_, caller)| Fault::of_closed_ports(caller, probe)));
        let too_large =
            called.into_iter().flatten().filter_map(best).find_map(|(arrival, caller)| match arrival {
                Arrival::UpTo(mtu) => Some((mtu, caller.caller.clone())),
                _ => None,
            });
        faults.extend(too_large.map(|(mtu, caller)| Fault::LargePacketsLost {
            caller,
            device: probe.device.clone(),
            mtu,
        }));
        if let (Some(endpoint), Some(mut seen)) = (endpoint, from_inside) {
            // Closed ports explain this too.
            let is_unreached =
                endpoint.published.and_then(best).is_some_and(|(arrival, _)| arrival == Arrival::Nothing);
            seen.failed.extend((is_unreached && is_closed.is_none()).then_some(Call::FromAnotherNode));
            if seen.lacks_translation && faults.iter().all(|fault| fault.broken_modes().is_empty()) {
                faults.push(endpoint.fault(Trouble::RulesGone));
            }
            faults.extend((!seen.failed.is_empty()).then(|| endpoint.fault(Trouble::CutOff(seen.failed))));
            faults
                .extend(seen.closed.into_iter().map(|port| endpoint.fault(Trouble::ClosedToVisitors(port))));
            self.remove_endpoint(endpoint).await;
        }
        faults
    }
}

/// Says when the firewall is no longer the one that the last test has met.
#[derive(Default)]
pub struct FirewallWatch {
    changes: Changes,
    now: u64,
    tested: Option<u64>,
}

impl FirewallWatch {
    pub async fn has_changed(&mut self) -> bool {
        if self.changes.take().await {
            self.now = changes::digest().await;
        }
        self.tested != Some(self.now)
    }

    /// Call this before a test, so that a change during it brings another.
    pub fn mark_tested(&mut self) {
        self.tested = Some(self.now);
    }
}

fn is_own_address(address: IpAddr) -> bool {
    TcpListener::bind((address, 0)).is_ok()
}

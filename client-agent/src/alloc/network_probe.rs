//! Decides when the node tests its networks and which bridges it tests, and keeps the last result.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use drivers::firewall::active::ActiveFirewall;
use drivers::network::bridges::{BRIDGE_MODE, Bridge};
use drivers::network::probe::{FirewallWatch, Probe, PublicPort, Resolver};
use drivers::network::upkeep::Report;
use futures::FutureExt;
use ipnet::IpNet;
use model::node::addresses::PUBLIC_HOST_NETWORK;
use model::node::call_back::CallBack;
use model::node::faults::{DOCKER_NETWORK, PODMAN_NETWORK};
use model::{ClientStatus, TaskGroup};
use proto::v1::ServerList;
use template::{Lookup, Query};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use super::context::AllocContext;
use crate::node::live::DNS_ADDRESS_ATTRIBUTE;
use crate::task::template_data::Subscription;

/// This finds what no rule of the machine shows, such as a cloud's firewall.
const TEST_EVERY: Duration = Duration::from_secs(600);
/// While there is a fault, which may end without a change of the firewall.
const RETEST_EVERY: Duration = Duration::from_secs(30);
/// Each start of a container changes the firewall, and a test costs about as much as one.
const REST: Duration = Duration::from_secs(45);
/// An agent that has just started leaves an engine alone that no task has used.
const IDLE_ENGINE_DELAY: Duration = Duration::from_secs(60);
/// The server may ask two nodes, and gives each fifteen seconds.
const CALL_BACK_LIMIT: Duration = Duration::from_secs(32);

pub(crate) struct NetworkProbe {
    context: Arc<AllocContext>,
    servers: watch::Receiver<ServerList>,
    started: Instant,
    firewall: FirewallWatch,
    /// The modes that an allocation has had since the agent's start. A test of another could make a bridge, and turn
    /// forwarding on, for a machine that needs neither.
    used: BTreeSet<String>,
    /// When the last test has ended, and what it has covered.
    last: Option<(Instant, Coverage)>,
    /// The last test has found a fault that the one before it had not.
    is_suspected: bool,
    report: Report,
}

#[derive(PartialEq)]
struct Coverage {
    modes: Vec<&'static str>,
    used: BTreeSet<String>,
    has_servers: bool,
}

impl NetworkProbe {
    pub(crate) fn new(
        context: Arc<AllocContext>,
        servers: watch::Receiver<ServerList>,
        owns_network: bool,
    ) -> Self {
        NetworkProbe {
            context,
            servers,
            started: Instant::now(),
            firewall: FirewallWatch::default(),
            used: BTreeSet::from_iter(owns_network.then(|| BRIDGE_MODE.to_owned())),
            last: None,
            is_suspected: false,
            report: Report::default(),
        }
    }

    /// The faults that two tests in a row have found.
    pub(super) fn report(&self) -> &Report {
        &self.report
    }

    /// Tests if that is due. Returns true if a new fault waits for the next test.
    pub(super) async fn look(&mut self) -> bool {
        self.note_used_modes();
        let bridges = Vec::from_iter(self.context.networks.bridges().into_iter().filter(|bridge| {
            self.is_used(bridge)
                || bridge.modes.contains(&DOCKER_NETWORK) && self.started.elapsed() >= IDLE_ENGINE_DELAY
        }));
        let coverage = Coverage {
            modes: bridges.iter().flat_map(|bridge| bridge.modes.clone()).collect(),
            used: self.used.clone(),
            has_servers: !self.servers.borrow().addresses.is_empty(),
        };
        if (bridges.is_empty() && self.used.is_empty()) || !self.is_due(&coverage).await {
            return false;
        }
        self.firewall.mark_tested();
        let found = self.test(&bridges).await;
        self.is_suspected = !self.is_suspected && !found.faults.is_subset(&self.report.faults);
        if !self.is_suspected {
            self.report = found;
        }
        self.last = Some((Instant::now(), coverage));
        self.is_suspected
    }

    fn note_used_modes(&mut self) {
        for (_, listing) in self.context.registry.all() {
            let alloc = listing.alloc.borrow().clone();
            let modes = alloc.group().into_iter().flat_map(TaskGroup::bridges);
            self.used.extend(modes.filter(|mode| *mode != "none").map(str::to_owned));
        }
    }

    /// Those of running allocations on Podman's bridge.
    fn public_ports(&self) -> Vec<PublicPort> {
        let mut found = Vec::new();
        for (_, listing) in self.context.registry.all() {
            let alloc = listing.alloc.borrow().clone();
            let runs = listing.update.borrow().client_status == ClientStatus::Running;
            let on_podman = |group: &&TaskGroup| group.bridges().any(|mode| mode == PODMAN_NETWORK);
            let Some(group) = alloc.group().filter(|_| runs).filter(on_podman) else { continue };
            for asked in group.ports().filter(|asked| asked.host_network == PUBLIC_HOST_NETWORK) {
                let given = alloc.resources.ports.iter().find(|port| port.label == asked.label);
                found.extend(given.and_then(|port| {
                    let to = u16::try_from(port.to).ok().filter(|to| *to > 0).unwrap_or(port.value);
                    Some(PublicPort { address: SocketAddr::new(port.host_ip.parse().ok()?, port.value), to })
                }));
            }
        }
        found
    }

    fn is_used(&self, bridge: &Bridge) -> bool {
        bridge.modes.iter().any(|mode| self.used.contains(*mode))
    }

    async fn is_due(&mut self, coverage: &Coverage) -> bool {
        let has_changed = self.firewall.has_changed().await;
        let Some((at, covered)) = &self.last else { return true };
        let pause = match (self.report.faults.is_empty(), has_changed) {
            (true, false) => TEST_EVERY,
            (true, true) => REST,
            (false, false) => RETEST_EVERY,
            (false, true) => Duration::ZERO,
        };
        self.is_suspected || covered != coverage || at.elapsed() >= pause
    }

    async fn test(&self, bridges: &[Bridge]) -> Report {
        let (node, mut report) = (self.context.tasks.node.now(), Report::default());
        let Some((network, Ok(address))) = node.task_network().map(|one| (one, one.cidr.parse::<IpNet>()))
        else {
            return report;
        };
        let servers = Vec::from_iter(
            self.servers.borrow().addresses.iter().filter_map(|one| one.parse::<SocketAddr>().ok()),
        );
        // Such an agent is a developer's, and no other machine has anything to do with it.
        if address.addr().is_loopback() && node.machine().is_empty() {
            return report;
        }
        let probe = Probe {
            node: node.id,
            address,
            device: network.device.clone(),
            ports: node.resources.min_dynamic_port..=node.resources.max_dynamic_port,
            is_taken: &|port| {
                node.reserved.ports.contains(&port)
                    || self.context.registry.ports().iter().any(|own| own.value == port)
            },
            public_ports: self.public_ports(),
            resolver: if node.attributes.contains_key(DNS_ADDRESS_ATTRIBUTE) {
                Resolver::Agent
            } else {
                Resolver::Absent
            },
            servers,
            call_back: &|ports| self.call_back(ports).boxed(),
        };
        let mut faults = self.context.networks.probe(bridges, &probe).await;
        // An unused bridge may lose packets, but its first task should not go to a node where it cannot start.
        faults.retain(|fault| !fault.broken_modes().is_empty() || fault.concerns(&self.used));
        if !faults.is_empty() {
            let firewall = ActiveFirewall::find().await;
            faults
                .iter()
                .for_each(|fault| report.add(fault.broken_modes(), fault.sentences(&firewall, address)));
        }
        report
    }

    async fn call_back(&self, ports: Vec<u16>) -> Vec<CallBack> {
        let answers = &self.context.tasks.answers;
        let (mut subscription, query) =
            (Subscription::of_node(answers), Query::Catalog(Lookup::CallBack(ports)));
        let has_server = self.context.contact.borrow().is_none();
        if !has_server || self.used.is_empty() || subscription.follow([query.clone()].into()).is_err() {
            return Vec::new();
        }
        let _ = timeout(CALL_BACK_LIMIT, subscription.changed()).await;
        subscription
            .told()
            .get(&query)
            .and_then(|told| serde_json::from_str(&told.json).ok())
            .unwrap_or_default()
    }
}

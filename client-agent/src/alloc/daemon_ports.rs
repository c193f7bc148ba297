//! Keeps jobs off the ports of the machine's daemons. A job with such a port would take the daemon's calls, or publish
//! the daemon as its own service.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use model::node::addresses::is_loopback;
use model::resources::AllocatedPort;
use model::{Allocation, ClientStatus, Node};
use parking_lot::Mutex;
use sorting::Inserted;
use tokio::sync::watch;

use super::context::AllocContext;
use crate::node::listeners::holders::{Holder, Holders};
use crate::node::listeners::{self, Listener};
use crate::options::Options;

const LOOK_EVERY: Duration = Duration::from_secs(10);
/// A reservation holds for every job, address and protocol, so one of these could keep the ingress off the node.
const OF_INGRESS: [u16; 2] = [80, 443];

pub(crate) struct DaemonPorts {
    holders: Mutex<Holders>,
    /// The ports that listened at the agent's start or for which an allocation was refused. Each is reserved while its
    /// daemon listens. Following all ports would make a write on the servers of each program that listens for a moment.
    known: Mutex<BTreeSet<u16>>,
}

#[derive(Debug, thiserror::Error)]
#[error(
    "the port {label:?} cannot be {port}, because another program of this machine listens there; \
     client.reserve_listening_ports = false allows that"
)]
pub(super) struct PortTaken {
    label: String,
    port: u16,
}

impl DaemonPorts {
    pub(crate) fn new(options: &Options) -> Option<DaemonPorts> {
        let holders = Mutex::new(Holders::new(options.alloc_dir.clone()));
        options.reserves_listening_ports.then(|| DaemonPorts { holders, known: Mutex::default() })
    }

    /// Those of these listeners that are no task's.
    fn of_daemons(&self, context: &AllocContext, listeners: Vec<Listener>) -> Vec<Listener> {
        let allocs = Vec::from_iter(context.registry.all().iter().map(|(_, one)| one.alloc.borrow().clone()));
        let ports = Vec::from_iter(allocs.iter().flat_map(|alloc| alloc.resources.ports.iter().cloned()));
        let (node, held) = (context.tasks.node.now(), self.holders.lock().of(listeners));
        held.into_iter()
            .filter(|(one, holder)| is_daemon(one, *holder, &ports, &node))
            .map(|(one, _)| one)
            .collect()
    }

    /// Sets the node's reserved ports. With `learns`, every port that listens now becomes known. This blocks.
    fn reserve(&self, context: &AllocContext, configured: &BTreeSet<u16>, learns: bool) {
        let (node, known) = (context.tasks.node.now(), self.known.lock().clone());
        let address = node.task_network().and_then(|network| reachable(&network.ip));
        let Some(address) = address.filter(|_| learns || !known.is_empty()) else { return };
        let mut found = listeners::all();
        found.retain(|one| one.serves(address) && (learns || known.contains(&one.address.port())));
        let ports: BTreeSet<u16> =
            self.of_daemons(context, found).iter().map(|one| one.address.port()).inserted();
        self.known.lock().extend(&ports);
        let held: BTreeSet<u16> =
            context.registry.ports().iter().map(|port| port.value).chain(OF_INGRESS).inserted();
        let reserved: BTreeSet<u16> = ports.difference(&held).chain(configured).copied().inserted();
        if node.reserved.ports != reserved {
            tracing::info!(ports = ?reserved, "the node's reserved ports have changed");
            context.tasks.node.change(|node| node.reserved.ports = reserved);
        }
    }
}

/// Whether a listener is not there for an allocation with one of these `ports`.
pub(super) fn is_daemon(listener: &Listener, holder: Holder, ports: &[AllocatedPort], node: &Node) -> bool {
    let number = listener.address.port();
    match holder {
        Holder::Task => false,
        Holder::OtherProgram => true,
        // The test of the network listens there for a moment.
        Holder::Agent => {
            !(node.resources.min_dynamic_port..=node.resources.max_dynamic_port).contains(&number)
        }
        Holder::Unknown => !ports.iter().any(|port| {
            let is_given = port.host_ip.parse() == Ok(listener.address.ip());
            port.value == number && (is_given || listener.address.ip().is_unspecified())
        }),
    }
}

/// Refuses a new allocation that is not yet listed. The scheduler does not know of a daemon that has started after the
/// agent, and `ignore_collision` passes over reserved ports.
pub(super) fn admit(context: &AllocContext, alloc: &Allocation) -> Result<(), PortTaken> {
    let is_concerned =
        alloc.client_status == ClientStatus::Pending && alloc.namespace != model::ingress::NAMESPACE;
    let Some(daemons) = context.daemon_ports.as_ref().filter(|_| is_concerned) else { return Ok(()) };
    let asked = alloc
        .group()
        .into_iter()
        .flat_map(model::resources::ports::asked)
        .flat_map(|ask| &ask.reserved_ports);
    let numbers = Vec::from_iter(asked.map(|ask| ask.value));
    let fixed = alloc.resources.ports.iter().filter(|port| numbers.contains(&port.value.into()));
    let fixed = Vec::from_iter(fixed.filter_map(|port| Some((port, reachable(&port.host_ip)?))));
    if fixed.is_empty() {
        return Ok(());
    }
    let met_by =
        |one: &Listener| fixed.iter().find(|(port, ip)| port.value == one.address.port() && one.serves(*ip));
    let mut found = listeners::all();
    found.retain(|one| met_by(one).is_some());
    let Some((port, _)) = daemons.of_daemons(context, found).iter().find_map(met_by) else { return Ok(()) };
    daemons.known.lock().insert(port.value);
    Err(PortTaken { label: port.label.clone(), port: port.value })
}

/// `None` for loopback. A node with that address is a developer's, whose programs come and go.
fn reachable(ip: &str) -> Option<IpAddr> {
    ip.parse().ok().filter(|_| !is_loopback(ip))
}

/// Reserves the ports that listen now. Call it before the servers hear of the node.
pub(crate) async fn reserve_first(context: &Arc<AllocContext>, options: &Options) {
    look(context, options.reserved.ports.clone(), true).await;
}

/// Frees a port whose daemon has gone, and reserves it again when that returns.
pub(crate) async fn watch(context: Arc<AllocContext>, options: watch::Receiver<Options>) {
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let configured = options.borrow().reserved.ports.clone();
        look(&context, configured, false).await;
    }
}

async fn look(context: &Arc<AllocContext>, configured: BTreeSet<u16>, learns: bool) {
    let context = Arc::clone(context);
    let reserve =
        move || context.daemon_ports.iter().for_each(|ports| ports.reserve(&context, &configured, learns));
    if let Err(error) = runtime::task::spawn_blocking(reserve).await {
        tracing::warn!(%error, "cannot find the ports of the machine's daemons");
    }
}

//! Allocation networks for `mode = "bridge"`, `"none"` and `"cni/…"`.
//!
//! With Docker, an idle container holds the namespace, so it outlives the agent and needs no other host programs. Tasks
//! of any driver join it. Without Docker, or for a CNI network, the namespace is bound to a file and CNI plugins
//! configure it.

pub mod bridges;
pub mod guard;
pub mod mesh_ports;
mod operator_rules;
pub mod own_device;
mod plugins;
pub mod probe;
mod repair;
pub mod upkeep;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use ipnet::IpNet;
use model::job::NetworkAsk;
use model::resources::AllocatedPort;
use model::{AllocId, Allocation};
use workdir::AllocDir;

use crate::cni::{Settings, configuration, forwarding, namespace};
use crate::docker::Docker;
use crate::{Dns, SharedNetwork, TaskNetwork};

/// The device of Podman's default network, which its imitation of Docker's API does not name.
pub(crate) const PODMAN_DEVICE: &str = "podman0";
/// How often the file of a bound namespace is looked for.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllocNetwork {
    pub task: TaskNetwork,
    /// The allocation's own address; empty on the host network.
    pub ip: String,
    /// The namespace was made, not found. Tasks that already run are not in it.
    pub is_new: bool,
    /// Nothing forwards the node's ports into the namespace.
    pub lacks_port_mapping: bool,
}

/// A network of the Docker engine.
#[derive(Debug, Clone, Default)]
pub struct BridgeNetwork {
    /// Empty for the engine's default network. A missing network is created.
    pub name: String,
    /// Subnet of a newly created network, such as `172.26.64.0/20`; the engine chooses if empty.
    pub subnet: String,
    /// Ports are open on all of the machine's addresses, not only on the one that the scheduler has chosen.
    pub ports_on_every_address: bool,
}

/// The names in a group's `network` block, interpolated.
#[derive(Debug, Clone, Default)]
pub struct NetworkNames {
    pub hostname: String,
    pub dns: Dns,
    /// The job's own arguments for CNI plugins.
    pub cni_args: Vec<(String, String)>,
}

/// The parameters of a network to create.
#[derive(Debug, Clone, Default)]
pub struct NetworkPlan {
    /// No connectivity (`mode = "none"`).
    pub isolated: bool,
    /// The Docker network to join unless isolated.
    pub bridge: BridgeNetwork,
    /// The ports to publish. An empty `host_ip` stands for every address.
    pub ports: Vec<AllocatedPort>,
    pub hostname: String,
    pub dns: Dns,
}

/// Makes and removes networks.
#[derive(Clone, Default)]
pub struct Networks {
    docker: Option<Arc<Docker>>,
    podman: Option<Arc<Docker>>,
    cni: Settings,
    bridge: BridgeNetwork,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    /// A repair holds this alone, or it could put back the rules of an allocation that is just ending.
    changing: tokio::sync::RwLock<()>,
    /// An attachment has come or gone since the upkeep has read them.
    has_changed: AtomicBool,
    /// The plugins that the machine is known to have had.
    plugins: parking_lot::Mutex<BTreeSet<String>>,
    /// When Podman last said whether its bridge has IPv6, and its answer.
    podman_has_ipv6: parking_lot::Mutex<Option<(tokio::time::Instant, bool)>>,
    /// The ports that a test of the network holds. The scheduler does not know of them.
    probed_ports: tokio::sync::watch::Sender<Vec<u16>>,
}

/// The group's network block, unless it uses the host network.
fn own(alloc: &Allocation) -> Option<&NetworkAsk> {
    let network = alloc.group()?.networks.first()?;
    (!matches!(network.mode.as_str(), "" | "host")).then_some(network)
}

/// True if the allocation needs its own network namespace.
pub fn needed(alloc: &Allocation) -> bool {
    own(alloc).is_some()
}

/// The machine's address in a bridge's subnet: the one that is named, or else the first.
pub(crate) fn gateway(subnet: &str, named: &str) -> Option<IpNet> {
    let net: IpNet = subnet.parse().ok()?;
    let address = named.parse().ok().or_else(|| net.hosts().next()).unwrap_or(net.addr());
    IpNet::new(address, net.prefix_len()).ok()
}

/// False if the namespace is known to be gone, so that no task can join it.
pub async fn stands(docker: Option<&Docker>, network: &SharedNetwork) -> bool {
    match docker.filter(|_| !network.container.is_empty()) {
        Some(docker) => docker.holder_runs(&network.container).await,
        None => namespace::exists(&network.namespace),
    }
}

impl Networks {
    pub fn new(
        docker: Option<Arc<Docker>>,
        podman: Option<Arc<Docker>>,
        bridge: BridgeNetwork,
        cni: &Settings,
    ) -> Self {
        let by_engine = docker.as_ref().is_some_and(|docker| docker.is_installed());
        if by_engine && bridge.name.is_empty() && !bridge.subnet.is_empty() {
            tracing::warn!(
                "client.bridge_network_subnet has no effect without client.bridge_network_name: \
                 bridge groups join the Docker engine's default network"
            );
        }
        Networks { docker, podman, bridge, cni: cni.clone(), shared: Arc::default() }
    }

    /// Gives the CNI bridge IPv6 if the node's addresses need that.
    pub fn for_node(mut self, node: &model::Node) -> Self {
        self.cni.has_ipv6 = node.publishes_on_ipv6();
        self
    }

    /// The machine's IPv4 address on the bridge, with the length of the bridge's subnet.
    pub async fn bridge_address(&self) -> Result<IpNet, String> {
        let found = match self.docker.as_ref().filter(|docker| docker.is_installed()) {
            Some(docker) => docker.bridge(&self.bridge).await.map_err(|error| error.to_string())?.gateway,
            None => gateway(&self.cni.subnet, ""),
        };
        found.ok_or_else(|| "the bridge has no usable subnet".to_owned())
    }

    /// Creates an allocation's network, or finds the existing one.
    pub async fn provide(
        &self,
        alloc: &Allocation,
        root: &AllocDir,
        names: NetworkNames,
    ) -> Result<AllocNetwork, String> {
        let are_free = |held: &Vec<u16>| alloc.resources.ports.iter().all(|port| !held.contains(&port.value));
        // The sender lives as long as `self`.
        let _ = self.shared.probed_ports.subscribe().wait_for(are_free).await;
        let Some(asked) = own(alloc) else { return Ok(AllocNetwork::default()) };
        let containers =
            alloc.group().is_some_and(|group| group.tasks.iter().any(|task| task.driver == "docker"));
        let engine = self.has_engine();
        let furnished = match (asked.mode.as_str(), asked.mode.strip_prefix("cni/")) {
            (_, Some(name)) => Some(self.cni.find(name)?),
            ("bridge", _) if !engine => Some(configuration::bridge(&self.cni)),
            ("bridge" | "none", _) => None,
            (other, _) => return Err(format!("there are no networks of mode {other:?}")),
        };
        let NetworkNames { hostname, dns, cni_args } = names;
        let (isolated, ports) = (asked.mode != "bridge", self.published(alloc));
        let plan = NetworkPlan { isolated, bridge: self.bridge.clone(), ports, hostname, dns };
        let (mut network, is_new) = if containers || (engine && furnished.is_none()) {
            let docker = self.docker.as_ref().ok_or("networks of containers need the docker driver")?;
            docker.provide_network(alloc, &plan).await?
        } else {
            self.bind(alloc.id, root, &plan).await?
        };
        let lacks_port_mapping = furnished.as_ref().map_or(isolated, |plugins| !plugins.maps_ports());
        if let Some(plugins) = furnished {
            let _changing = self.begin_change().await;
            if !isolated {
                match forwarding::accept(&self.cni).await {
                    Err(error) if is_new => return Err(error.to_string()),
                    // Tasks that already run in the network must get it back all the same.
                    Err(error) => log_alloc!(warn, alloc, %error, "cannot open the firewall for the bridge"),
                    Ok(()) => {}
                }
            }
            (network.ip, network.dns) =
                self.cni.attach(plugins, alloc, &plan.ports, root, &network, cni_args).await?;
        }
        Ok(AllocNetwork {
            ip: network.ip.clone(),
            task: TaskNetwork::Shared(network),
            is_new,
            lacks_port_mapping,
        })
    }

    async fn begin_change(&self) -> tokio::sync::RwLockReadGuard<'_, ()> {
        let changing = self.shared.changing.read().await;
        self.shared.has_changed.store(true, Ordering::Relaxed);
        changing
    }

    async fn detach(&self, alloc: AllocId, root: &AllocDir) {
        if crate::cni::noted(root).is_some() {
            let _changing = self.begin_change().await;
            self.cni.detach(alloc, root).await;
        }
    }

    fn published(&self, alloc: &Allocation) -> Vec<AllocatedPort> {
        let mut ports = alloc.resources.ports.to_vec();
        if self.bridge.ports_on_every_address {
            ports.iter_mut().for_each(|port| port.host_ip.clear());
        }
        ports
    }

    /// Finds the namespace that is bound to a file, or makes one that has only a loopback interface, which is down.
    async fn bind(
        &self,
        alloc: AllocId,
        root: &AllocDir,
        plan: &NetworkPlan,
    ) -> Result<(SharedNetwork, bool), String> {
        let is_new = !namespace::is_bound(alloc);
        if is_new {
            // An attachment that has outlived its namespace, as after a reboot, must not pass for the new one's.
            namespace::remove(alloc);
            self.detach(alloc, root).await;
            let made = runtime::task::spawn_blocking(move || namespace::make(alloc)).await;
            let made = made.map_err(|error| error.to_string())?;
            made.map_err(|error| format!("cannot make a network namespace: {error}"))?;
        }
        let (namespace, hostname) = (namespace::path(alloc), plan.hostname.clone());
        Ok((SharedNetwork { namespace, hostname, ..SharedNetwork::default() }, is_new))
    }

    /// Waits until the container or the file that holds the namespace is gone.
    pub async fn lost(&self, network: &SharedNetwork) {
        if let Some(docker) = self.docker.as_ref().filter(|_| !network.container.is_empty()) {
            return docker.holder_ended(&network.container).await;
        }
        while namespace::exists(&network.namespace) {
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    /// Releases the CNI attachment and namespace of a removed allocation.
    pub async fn clear(&self, alloc: AllocId, root: &AllocDir) {
        self.detach(alloc, root).await;
        namespace::remove(alloc);
    }

    /// Removes the network of an allocation whose tasks have ended.
    pub async fn remove(&self, alloc: &Allocation, root: &AllocDir) {
        self.clear(alloc.id, root).await;
        if let Some(docker) = self.docker.as_ref().filter(|docker| needed(alloc) && docker.is_installed()) {
            docker.remove_network(alloc).await;
        }
    }
}

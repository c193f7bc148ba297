//! The bridges that the machine offers its tasks: who makes each, and which network modes join it.

use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use model::Node;
use model::node::faults::{DOCKER_NETWORK, PODMAN_NETWORK};
use tokio::time::Instant;

use super::probe::fault::private_network;
use super::{BridgeNetwork, Networks, PODMAN_DEVICE};
use crate::docker::Docker;
use crate::docker::bridge::EngineBridge;
use crate::firewall::active::{ActiveFirewall, Hook};
use crate::firewall::advice::{Allowance, Maker};

/// The mode of a group that has a network of its own.
pub const BRIDGE_MODE: &str = "bridge";
/// Each question has systemd start Podman's service again.
const PODMAN_REST: Duration = Duration::from_secs(300);

#[derive(Clone)]
pub struct Bridge {
    pub(super) maker: Maker,
    /// The names that [`model::TaskGroup::bridges`] has for it.
    pub modes: Vec<&'static str>,
    /// `None` for the CNI plugins.
    pub(super) engine: Option<(Arc<Docker>, BridgeNetwork)>,
}

impl Networks {
    pub fn bridges(&self) -> Vec<Bridge> {
        let of_engine = |maker, modes: &[&'static str], engine: &Arc<Docker>, network: &BridgeNetwork| {
            Bridge { maker, modes: modes.to_vec(), engine: Some((Arc::clone(engine), network.clone())) }
        };
        let default = BridgeNetwork::default();
        let mut all = match self.docker.as_ref().filter(|docker| docker.is_installed()) {
            Some(docker) if self.bridge.name.is_empty() => {
                vec![of_engine(Maker::Docker, &[BRIDGE_MODE, DOCKER_NETWORK], docker, &default)]
            }
            Some(docker) => vec![
                of_engine(Maker::Docker, &[BRIDGE_MODE], docker, &self.bridge),
                of_engine(Maker::Docker, &[DOCKER_NETWORK], docker, &default),
            ],
            None if self.has_bridge_plugins() => {
                vec![Bridge { maker: Maker::Cni, modes: vec![BRIDGE_MODE], engine: None }]
            }
            None => Vec::new(),
        };
        let podman = self.podman.as_ref().filter(|podman| podman.is_installed());
        all.extend(podman.map(|podman| of_engine(Maker::Podman, &[PODMAN_NETWORK], podman, &default)));
        all
    }

    /// `None` if its engine does not answer.
    pub(super) async fn describe(&self, bridge: &Bridge) -> Option<EngineBridge> {
        let Some((engine, network)) = &bridge.engine else {
            return Some(EngineBridge {
                device: self.cni.bridge.clone(),
                gateway: super::gateway(&self.cni.subnet, "").filter(|gateway| gateway.addr().is_ipv4()),
                has_ipv6: self.cni.subnets().iter().any(|subnet| subnet.contains(':')),
                ..EngineBridge::default()
            });
        };
        engine.bridge(network).await.ok()
    }

    /// The modes that cannot serve a node with IPv6 addresses. Only an engine's operator can give its bridge IPv6.
    pub async fn modes_without_ipv6(&self, node: &Node) -> Vec<&'static str> {
        let mut modes = Vec::new();
        if !node.publishes_on_ipv6() {
            return modes;
        }
        let tasks_have_ipv4 = node.task_network().is_some_and(|network| !network.ip.contains(':'));
        for bridge in self.bridges() {
            // Docker's proxy carries calls from an IPv6 port to a container, which can then call out over IPv4.
            let works_without =
                (tasks_have_ipv4 || bridge.maker == Maker::Docker) && runtime::network::has_ipv4();
            if !works_without && !self.has_ipv6(&bridge).await {
                modes.extend(bridge.modes);
            }
        }
        modes
    }

    async fn has_ipv6(&self, bridge: &Bridge) -> bool {
        let is_podman = bridge.maker == Maker::Podman;
        let known = *self.shared.podman_has_ipv6.lock();
        if let Some((_, has_ipv6)) = known.filter(|(at, _)| is_podman && at.elapsed() < PODMAN_REST) {
            return has_ipv6;
        }
        let Some(found) = self.describe(bridge).await else { return false };
        if is_podman {
            *self.shared.podman_has_ipv6.lock() = Some((Instant::now(), found.has_ipv6));
        }
        found.has_ipv6
    }

    /// What these filters would need for the bridges, if they were on.
    pub async fn allowances(&self, firewall: &ActiveFirewall, address: IpNet) -> Vec<Allowance> {
        let (mut all, hooks) = (Vec::new(), [Hook::Input, Hook::Forward]);
        for bridge in self.bridges() {
            if let Some(found) = self.describe(&bridge).await {
                all.extend(firewall.for_bridge(
                    bridge.maker,
                    &found.device,
                    &hooks,
                    private_network(address),
                ));
            }
        }
        all
    }

    /// The usual names of all bridges, also of those that do not exist yet.
    pub fn bridge_devices(&self) -> Vec<String> {
        ["docker0", PODMAN_DEVICE, &self.cni.bridge].map(str::to_owned).into()
    }
}

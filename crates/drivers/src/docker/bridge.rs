//! The Docker network for `mode = "bridge"`: the default one, or the one that the operator configures.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use bollard::errors::Error;
use bollard::models::{Ipam, IpamConfig, NetworkCreateRequest};
use bollard::query_parameters::InspectNetworkOptions;
use ipnet::IpNet;

use super::create_request::some;
use super::engine::status;
use crate::network::{BridgeNetwork, PODMAN_DEVICE, gateway};

/// The engine's default network.
const DEFAULT_NETWORK: &str = "default";
/// The option that names a network's device.
const DEVICE: &str = "com.docker.network.bridge.name";
/// The option that says whether the engine translates the addresses of packets that leave a network.
const MASQUERADE: &str = "com.docker.network.bridge.enable_ip_masquerade";

/// The machine's own address in Docker's default network. After its first start, Docker names only the subnet.
pub(super) async fn default_gateway(client: &bollard::Docker) -> Option<Ipv4Addr> {
    let network = client.inspect_network("bridge", None::<InspectNetworkOptions>).await.ok()?;
    network.ipam?.config?.iter().find_map(|range| {
        match gateway(range.subnet.as_ref()?, range.gateway.as_deref().unwrap_or_default())? {
            IpNet::V4(own) => Some(own.addr()),
            IpNet::V6(_) => None,
        }
    })
}

/// Ensures that the network exists and returns its name.
pub(super) async fn provide(client: &bollard::Docker, asked: &BridgeNetwork) -> Result<String, Error> {
    let name = &asked.name;
    if name.is_empty() {
        return Ok(DEFAULT_NETWORK.to_owned());
    }
    match client.inspect_network(name, None::<InspectNetworkOptions>).await {
        Ok(found) => {
            let ranges = found.ipam.and_then(|ipam| ipam.config).unwrap_or_default();
            if !asked.subnet.is_empty()
                && ranges.iter().all(|range| range.subnet.as_ref() != Some(&asked.subnet))
            {
                tracing::warn!(
                    network = name,
                    "client.bridge_network_subnet has no effect: the Docker network exists with another subnet"
                );
            }
            return Ok(name.clone());
        }
        Err(error) if status(&error) == Some(404) => {}
        Err(error) => return Err(error),
    }
    let subnet = some(asked.subnet.clone());
    let ipam = subnet.map(|subnet| Ipam {
        config: Some(vec![IpamConfig { subnet: Some(subnet), ..IpamConfig::default() }]),
        ..Ipam::default()
    });
    let request = NetworkCreateRequest {
        name: name.clone(),
        driver: Some("bridge".to_owned()),
        // Give the host's bridge device the same name, as Nomad does.
        options: Some(HashMap::from([(DEVICE.to_owned(), name.clone())])),
        ipam,
        ..NetworkCreateRequest::default()
    };
    match client.create_network(request).await {
        // 409: another allocation has just created the network.
        Err(error) if status(&error) != Some(409) => Err(error),
        _ => Ok(name.clone()),
    }
}

/// What an engine says about one of its bridges.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EngineBridge {
    /// What a container's network mode has to be to join it.
    pub(crate) mode: String,
    pub(crate) device: String,
    /// The machine's IPv4 address on it, with the length of the subnet.
    pub(crate) gateway: Option<IpNet>,
    pub(crate) has_ipv6: bool,
    /// The engine keeps firewall rules for it. An operator can tell Docker to leave the firewall alone.
    pub(crate) translates: bool,
}

impl super::Docker {
    /// The named network, which is made if it is missing, or else the default one.
    pub(crate) async fn bridge(&self, asked: &BridgeNetwork) -> Result<EngineBridge, Error> {
        let client = self.engine.client()?;
        let described = async {
            let name =
                if asked.name.is_empty() { "bridge".to_owned() } else { provide(&client, asked).await? };
            Ok::<_, Error>((client.inspect_network(&name, None::<InspectNetworkOptions>).await?, name))
        };
        let described = tokio::time::timeout(super::fingerprint::TIMEOUT, described).await;
        let (network, mode) = described.map_err(|_| Error::RequestTimeoutError)??;
        let (mut options, id) = (network.options.unwrap_or_default(), network.id.unwrap_or_default());
        let ranges = network.ipam.and_then(|ipam| ipam.config).unwrap_or_default().into_iter();
        let mut gateways =
            ranges.filter_map(|range| gateway(&range.subnet?, &range.gateway.unwrap_or_default()));
        let unnamed = if self.settings.is_podman { PODMAN_DEVICE.to_owned() } else { format!("br-{id:.12}") };
        Ok(EngineBridge {
            mode,
            device: options.remove(DEVICE).unwrap_or(unnamed),
            gateway: gateways.find(|gateway| gateway.addr().is_ipv4()),
            has_ipv6: network.enable_ipv6 == Some(true),
            translates: options.get(MASQUERADE).is_some_and(|value| value == "true"),
        })
    }
}

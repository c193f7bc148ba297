//! The Docker network for `mode = "bridge"`: the default one, or the one that the operator configures.

use std::collections::HashMap;

use bollard::errors::Error;
use bollard::models::{Ipam, IpamConfig, NetworkCreateRequest};
use bollard::query_parameters::InspectNetworkOptions;

use super::create_request::some;
use super::engine::status;
use crate::network::BridgeNetwork;

/// The engine's default network.
const DEFAULT_NETWORK: &str = "default";
/// The option that names a network's device.
const DEVICE: &str = "com.docker.network.bridge.name";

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

impl super::Docker {
    /// The id and the device of the default network; both are empty without one. `None` if the engine does not say.
    pub(crate) async fn default_bridge(&self) -> Option<(String, String)> {
        let client = self.engine.client().ok()?;
        let asked = client.inspect_network("bridge", None::<InspectNetworkOptions>);
        match tokio::time::timeout(super::fingerprint::TIMEOUT, asked).await.ok()? {
            Ok(network) => {
                let device = network.options.and_then(|mut options| options.remove(DEVICE));
                Some((network.id.unwrap_or_default(), device.unwrap_or_default()))
            }
            Err(error) => (status(&error) == Some(404)).then(Default::default),
        }
    }

    /// The network's IPv4 subnet and gateway; each is empty if the engine names none.
    pub async fn bridge_range(&self, asked: &BridgeNetwork) -> Result<(String, String), Error> {
        let client = self.engine.client()?;
        let name = if asked.name.is_empty() { "bridge".to_owned() } else { provide(&client, asked).await? };
        let network = client.inspect_network(&name, None::<InspectNetworkOptions>).await?;
        let ranges = network.ipam.and_then(|ipam| ipam.config).unwrap_or_default().into_iter();
        let mut ranges =
            ranges.map(|range| (range.subnet.unwrap_or_default(), range.gateway.unwrap_or_default()));
        Ok(ranges.find(|(subnet, _)| subnet.contains('.')).unwrap_or_default())
    }
}

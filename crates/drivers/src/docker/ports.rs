//! A container's published ports and its addresses in Docker networks.

use std::collections::{BTreeSet, HashMap};

use bollard::models::{EndpointIpamConfig, EndpointSettings, NetworkingConfig, PortBinding};
use driver_options::docker::Options;
use driver_options::{ConfigError, ConfigReader};
use model::resources::AllocatedPort;
use sorting::Inserted;

use super::create_request::{ContainerError, refused, some};
use super::names;
use crate::{TaskConfig, TaskNetwork};

/// Host ports by container port (`80/tcp`).
#[derive(Debug, Default)]
pub(super) struct PortBindings(pub(super) HashMap<String, Option<Vec<PortBinding>>>);

impl PortBindings {
    /// Maps an allocated port to the container port `inside`, or else to the one in the job.
    pub(super) fn add(&mut self, port: &AllocatedPort, inside: Option<i64>) {
        let usual = if port.to > 0 { port.to } else { i64::from(port.value) };
        let inside = inside.unwrap_or(usual);
        let binding =
            PortBinding { host_ip: Some(port.host_ip.clone()), host_port: Some(port.value.to_string()) };
        for protocol in ["tcp", "udp"] {
            let bindings = self.0.entry(format!("{inside}/{protocol}")).or_default();
            bindings.get_or_insert_default().push(binding.clone());
        }
    }

    /// The ports of the container.
    pub(super) fn exposed(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }
}

/// Publishes the ports that `ports` names, and those of `port_map` and of the task's own network in older job files.
pub(super) fn publish(task: &TaskConfig, options: &Options) -> Result<PortBindings, ContainerError> {
    let mut published = PortBindings::default();
    if task.network != TaskNetwork::Host || options.reader.text("network_mode")? == "host" {
        return Ok(published);
    }
    let mut wanted: BTreeSet<String> = options.reader.texts("ports")?.into_iter().inserted();
    if wanted.is_empty() {
        // Older job files ask for a port in the task and expect it to be published.
        wanted.extend(task.own_ports.iter().map(|port| port.label.clone()));
    }
    wanted.extend(options.port_map.keys().cloned());
    for label in wanted {
        let mut found = task.ports.iter().filter(|port| port.label == label).peekable();
        if found.peek().is_none() {
            return refused(format!("Port {label:?} not found, check network block"));
        }
        for port in found {
            published.add(port, options.port_map.get(&label).copied());
        }
    }
    Ok(published)
}

/// Addresses and names in a network of the engine.
pub(super) fn addresses(
    task: &TaskConfig,
    reader: &ConfigReader,
) -> Result<Option<NetworkingConfig>, ConfigError> {
    let network = reader.text("network_mode")?;
    if names::joins(task, reader) || matches!(network.as_str(), "host" | "none") {
        return Ok(None);
    }
    let mut endpoint =
        EndpointSettings { mac_address: some(reader.text("mac_address")?), ..EndpointSettings::default() };
    if !network.is_empty() {
        let (ipv4_address, ipv6_address) =
            (some(reader.text("ipv4_address")?), some(reader.text("ipv6_address")?));
        endpoint.ipam_config = some(EndpointIpamConfig { ipv4_address, ipv6_address, link_local_ips: None });
        endpoint.aliases = some(reader.texts("network_aliases")?);
    }
    let network = some(network).unwrap_or_else(|| "default".to_owned());
    Ok(some(endpoint)
        .map(|endpoint| NetworkingConfig { endpoints_config: Some(HashMap::from([(network, endpoint)])) }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn bindings(mut config: serde_json::Value) -> Result<Vec<String>, String> {
        let port = |label: &str, value, to| AllocatedPort {
            label: label.into(),
            value,
            to,
            ..AllocatedPort::default()
        };
        let own_ports = vec![port("own", 20_002, 0)];
        let ports = vec![port("http", 20_001, 8080), own_ports[0].clone()];
        let task = TaskConfig { ports, own_ports, ..TaskConfig::default() };
        config["image"] = json!("box");
        let options = driver_options::docker::read(&serde_json::from_value(config).unwrap()).unwrap();
        let published = publish(&task, &options).map_err(|error| error.to_string())?;
        let mut keys: Vec<String> = published.0.into_keys().collect();
        keys.sort();
        Ok(keys)
    }

    #[test]
    fn both_ways_to_name_ports() {
        assert_eq!(bindings(json!({"ports": ["http"]})).unwrap(), ["8080/tcp", "8080/udp"]);
        let mapped = bindings(json!({"port_map": {"http": 80}})).unwrap();
        assert_eq!(mapped, ["20002/tcp", "20002/udp", "80/tcp", "80/udp"]);
        assert_eq!(
            bindings(json!({"ports": ["http"], "port_map": {"http": 80}})).unwrap(),
            ["80/tcp", "80/udp"]
        );
        assert!(bindings(json!({"ports": ["http"], "network_mode": "host"})).unwrap().is_empty());
        assert_eq!(
            bindings(json!({"ports": ["admin"]})).unwrap_err(),
            "Port \"admin\" not found, check network block"
        );
    }
}

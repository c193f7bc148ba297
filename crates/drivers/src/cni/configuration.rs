//! Reads CNI configuration files, with a plugin list or a single plugin.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use sorting::SliceOrder;

use super::{Settings, forwarding};

/// The default `cniVersion`.
const VERSION: &str = "0.4.0";
/// The versions before DEL had a `prevResult`, oldest first.
const EARLY_VERSIONS: [&str; 4] = ["0.1.0", "0.2.0", "0.3.0", "0.3.1"];
/// The later versions whose every command the agent knows, oldest first.
const LATER_VERSIONS: [&str; 2] = [VERSION, "1.0.0"];

/// A network: plugins that are run one after the other.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Network {
    pub name: String,
    #[serde(rename = "cniVersion", default = "version")]
    pub version: String,
    pub plugins: Vec<Map<String, Value>>,
}

impl Network {
    /// True if a plugin forwards the node's ports into the network.
    pub(crate) fn maps_ports(&self) -> bool {
        self.plugins.iter().any(maps_ports)
    }

    /// True if the plugins get the result of ADD when they release the network.
    pub(super) fn deletes_by_result(&self) -> bool {
        !EARLY_VERSIONS.contains(&self.version.as_str())
    }
}

/// True if the plugin asks for the allocation's ports.
pub(super) fn maps_ports(plugin: &Map<String, Value>) -> bool {
    plugin.get("capabilities").is_some_and(|known| known["portMappings"] == true)
}

fn version() -> String {
    VERSION.to_owned()
}

/// Reads all networks in a directory. For duplicate network names, the first file in sorted order wins.
pub fn read(directory: &Path) -> Vec<Network> {
    let mut files: Vec<_> =
        std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    files.order();
    let mut networks: Vec<Network> = Vec::new();
    for file in files {
        let kind = file.extension().and_then(|kind| kind.to_str());
        let Some(kind @ ("conflist" | "conf" | "json")) = kind else { continue };
        match network(&file, kind == "conflist") {
            Ok(network) if networks.iter().all(|known| known.name != network.name) => networks.push(network),
            Ok(_) => {}
            Err(error) => {
                tracing::warn!(file = %file.display(), error, "cannot read a CNI network configuration")
            }
        }
    }
    networks
}

fn network(file: &Path, list: bool) -> Result<Network, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let text = gotext::text_file::TextFile::decode(&bytes).into_text().map_err(|error| error.to_string())?;
    let content: Map<String, Value> = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    let version = chosen_version(&content).to_owned();
    if list {
        let network = serde_json::from_value(content.into()).map_err(|error| error.to_string())?;
        return Ok(Network { version, ..network });
    }
    let name = content.get("name").and_then(Value::as_str).ok_or("it has no name")?.to_owned();
    Ok(Network { name, version, plugins: vec![content] })
}

/// The newest known version of `cniVersion` and `cniVersions`. If the agent knows none, the plugins judge the first.
fn chosen_version(content: &Map<String, Value>) -> &str {
    let listed = content.get("cniVersions").and_then(Value::as_array).into_iter().flatten();
    let offered: Vec<&str> =
        content.get("cniVersion").into_iter().chain(listed).filter_map(Value::as_str).collect();
    let newest = EARLY_VERSIONS.iter().chain(&LATER_VERSIONS).rfind(|known| offered.contains(known));
    newest.or(offered.first()).copied().unwrap_or(VERSION)
}

/// The bridge for `mode = "bridge"`, as Nomad makes it.
pub fn bridge(settings: &Settings) -> Network {
    let everywhere = |subnet: &&str| json!({"dst": if subnet.contains(':') { "::/0" } else { "0.0.0.0/0" }});
    let routes = Value::from_iter(settings.subnets().iter().map(everywhere));
    let ranges = Value::from_iter(settings.subnets().iter().map(|subnet| json!([{"subnet": subnet}])));
    let plugins = json!([
        {"type": "bridge", "bridge": settings.bridge, "ipMasq": true, "isGateway": true, "forceAddress": true,
         "hairpinMode": settings.hairpin,
         "ipam": {"type": "host-local", "ranges": ranges, "routes": routes}},
        {"type": "firewall", "backend": "iptables", "iptablesAdminChainName": forwarding::CHAIN},
        {"type": "portmap", "capabilities": {"portMappings": true}, "snat": true},
    ]);
    let plugins = plugins.as_array().into_iter().flatten().filter_map(Value::as_object).cloned();
    Network { name: settings.bridge.clone(), version: version(), plugins: plugins.collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_and_single_plugins_are_networks() {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).unwrap();
        write("10-a.conflist", r#"{"name": "a", "plugins": [{"type": "ptp"}, {"type": "portmap"}]}"#);
        write("20-b.conf", r#"{"name": "b", "cniVersion": "1.0.0", "type": "macvlan"}"#);
        write("30-a.conf", r#"{"name": "a", "type": "vlan"}"#);
        write("40-c.conf", r#"{"type": "vlan"}"#);
        write("readme.txt", "no network");
        let found = read(dir.path());
        let told: Vec<_> = found
            .iter()
            .map(|network| (network.name.as_str(), network.version.as_str(), network.plugins.len()))
            .collect();
        assert_eq!(told, [("a", "0.4.0", 2), ("b", "1.0.0", 1)]);
    }
}

//! CNI networks: `mode = "cni/NAME"` with an operator's configuration, and `mode = "bridge"` on hosts without Docker.
//!
//! Plugins must be called once to attach and once to release, so the attachment is saved in the allocation directory,
//! where it survives agent restarts.

mod arguments;
pub mod configuration;
pub(crate) mod footprint;
pub mod forwarding;
pub mod namespace;
mod plugin;
pub(crate) mod rules;
mod stale_ports;

use std::path::PathBuf;

use model::resources::AllocatedPort;
use model::{AllocId, Allocation};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use workdir::{AllocDir, Loaded};

use crate::firewall::Firewall;
use crate::{Dns, SharedNetwork};
use configuration::Network;
pub(crate) use plugin::PATH;
use plugin::{Call, Command};

/// The saved attachment, in the allocation's control directory.
const FILE: &str = "network.json";
/// The interface that tasks see.
pub const INTERFACE: &str = "eth0";

/// A unique local range. It can be the same on every machine, because packets leave with the machine's address.
const IPV6_SUBNET: &str = "fd3c:70e2:d40e::/64";

/// CNI paths and bridge settings.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Plugin directories, in search order.
    pub plugins: Vec<PathBuf>,
    /// Directory with configurations.
    pub configurations: PathBuf,
    /// Name of the bridge for `mode = "bridge"`.
    pub bridge: String,
    /// Subnet of the bridge.
    pub subnet: String,
    /// The bridge has [`IPV6_SUBNET`] too, because the node publishes ports on IPv6.
    pub has_ipv6: bool,
    /// An allocation reaches itself through its own published ports.
    pub hairpin: bool,
    /// Lost firewall rules and bridges are put back.
    pub repairs: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            plugins: vec!["/opt/cni/bin".into(), "/usr/lib/cni".into(), "/usr/libexec/cni".into()],
            configurations: "/opt/cni/config".into(),
            bridge: "nomad".to_owned(),
            subnet: "172.26.64.0/20".to_owned(),
            has_ipv6: false,
            hairpin: false,
            repairs: true,
        }
    }
}

/// One allocation's attachment to a network.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Attachment {
    pub(crate) network: Network,
    /// Path of the namespace.
    namespace: PathBuf,
    /// The container that holds the namespace; empty for one that is bound to a file.
    #[serde(default)]
    holder: String,
    args: String,
    ports: Value,
    /// The last plugin's result.
    result: Value,
    /// Records of 0.4.0 lack it.
    #[serde(default)]
    pub(crate) footprint: Option<footprint::Footprint>,
}

impl Attachment {
    pub(crate) fn save(&self, root: &AllocDir) -> std::io::Result<()> {
        root.state_file(FILE).store_unsynced(&serde_json::to_vec(self)?)
    }

    /// True while the path leads to the namespace that was attached. Another process can get a holder's pid.
    pub(crate) fn stands(&self) -> bool {
        match self.holder.as_str() {
            "" => namespace::exists(&self.namespace),
            holder => namespace::is_of_container(&self.namespace, holder),
        }
    }
}

pub(crate) fn noted(root: &AllocDir) -> Option<Attachment> {
    match root.state_file(FILE).load() {
        Loaded::Found(attachment) => Some(attachment),
        Loaded::Missing => None,
        Loaded::Unreadable(damage) => {
            tracing::error!(%damage, "an allocation's network is unknown; `drover alloc stop` replaces the allocation");
            None
        }
    }
}

impl Settings {
    /// The subnets of the bridge.
    pub(crate) fn subnets(&self) -> Vec<&str> {
        let needs_second = self.has_ipv6 && !self.subnet.contains(':');
        [self.subnet.as_str()].into_iter().chain(needs_second.then_some(IPV6_SUBNET)).collect()
    }

    pub fn find(&self, name: &str) -> Result<Network, String> {
        let known = configuration::read(&self.configurations);
        let names: Vec<&str> = known.iter().map(|network| network.name.as_str()).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        known.iter().find(|network| network.name == name).cloned().ok_or_else(|| {
            format!("there is no CNI network {name:?} in {}: it has {names}", self.configurations.display())
        })
    }

    /// Attaches a namespace to a network. Idempotent. Returns the allocation's address and resolvers; each is empty if
    /// the plugins name none.
    pub async fn attach(
        &self,
        network: Network,
        alloc: &Allocation,
        ports: &[AllocatedPort],
        root: &AllocDir,
        place: &SharedNetwork,
        own_args: Vec<(String, String)>,
    ) -> Result<(String, Dns), String> {
        if place.namespace.as_os_str().is_empty() {
            return Err(format!(
                "CNI network {:?}: the agent does not see the machine's processes",
                network.name
            ));
        }
        if let Some(known) = noted(root).filter(|known| known.namespace == place.namespace && known.stands())
        {
            return Ok(assigned(&known.result));
        }
        self.detach(alloc.id, root).await;
        let mut attachment = Attachment {
            network,
            namespace: place.namespace.clone(),
            holder: place.container.clone(),
            args: arguments::text(alloc, &own_args).map_err(|error| error.to_string())?,
            ports: ports.iter().flat_map(mappings).collect(),
            result: Value::Null,
            footprint: None,
        };
        self.free_ports(&attachment, alloc.id, ports, root).await;
        self.add(&mut attachment, alloc.id).await?;
        let firewall = Firewall::read(attachment.has_v6()).await.ok();
        attachment.footprint = firewall.map(|firewall| self.footprint(&attachment, alloc.id, &firewall));
        attachment.save(root).map_err(|error| format!("cannot save the network state: {error}"))?;
        Ok(assigned(&attachment.result))
    }

    /// Attaches a namespace that belongs to no allocation to the bridge, and saves nothing. The caller releases it.
    pub(crate) async fn attach_test_endpoint(
        &self,
        id: AllocId,
        namespace: PathBuf,
        port: &AllocatedPort,
    ) -> Result<Attachment, String> {
        forwarding::accept(self).await.map_err(|error| error.to_string())?;
        // With this setting it can call its own port, as one task calls another's.
        let network = configuration::bridge(&Settings { hairpin: true, ..self.clone() });
        let (holder, args, ports) = (String::new(), String::new(), mappings(port).into_iter().collect());
        let mut attachment =
            Attachment { network, namespace, holder, args, ports, result: Value::Null, footprint: None };
        self.add(&mut attachment, id).await.map(|()| attachment)
    }

    /// Calls the plugins, and releases the attachment again if one fails.
    async fn add(&self, attachment: &mut Attachment, id: AllocId) -> Result<(), String> {
        // A killed agent may have left a partial attachment. Mostly there is none, which some plugins call a failure.
        for why in self.delete(attachment, id).await {
            tracing::debug!(alloc = %id, why, "CNI plugin failed to clear the network before its use");
        }
        let loopback = serde_json::Map::from_iter([("type".to_owned(), "loopback".into())]);
        let loopback = Call { interface: "lo", ..self.call(Command::Add, attachment, id, &loopback) };
        let mut attached = plugin::run(loopback).await.map(drop);
        for own in &attachment.network.plugins {
            if attached.is_ok() {
                let answered = plugin::run(self.call(Command::Add, attachment, id, own)).await;
                attached = answered.map(|result| attachment.result = result);
            }
        }
        if attached.is_err() {
            self.release(attachment, id).await;
        }
        attached.map_err(|why| format!("CNI network {:?}: {why}", attachment.network.name))
    }

    /// Releases what has one of these ports and no network any more.
    async fn free_ports(
        &self,
        attachment: &Attachment,
        own: AllocId,
        ports: &[AllocatedPort],
        root: &AllocDir,
    ) {
        let Some(alloc_dir) = root.path().parent().filter(|_| attachment.network.maps_ports()) else {
            return;
        };
        for other in stale_ports::holders(&attachment.network.name, ports).await {
            if other != own
                && !namespace::is_bound(other)
                && !noted(&AllocDir::of(alloc_dir, other)).is_some_and(|own| own.stands())
            {
                tracing::warn!(alloc = %other, "removing the firewall rules of an allocation that has no network");
                self.release(&Attachment { namespace: PathBuf::new(), ..attachment.clone() }, other).await;
            }
        }
    }

    /// Releases the allocation's attachment, if it has one.
    pub async fn detach(&self, alloc: AllocId, root: &AllocDir) {
        if let Some(mut attachment) = noted(root) {
            if !attachment.stands() {
                // Without a namespace, plugins release only what they keep outside of it.
                attachment.namespace = PathBuf::new();
            }
            self.release(&attachment, alloc).await;
            let _ = root.open_control().and_then(|control| control.remove_file(FILE));
        }
    }

    pub(crate) async fn release(&self, attachment: &Attachment, alloc: AllocId) {
        for why in self.delete(attachment, alloc).await {
            tracing::warn!(%alloc, network = attachment.network.name, why, "CNI plugin failed to release the network");
        }
    }

    /// Calls every plugin, also after a failure. Returns the failures.
    async fn delete(&self, attachment: &Attachment, alloc: AllocId) -> Vec<String> {
        let mut failures = Vec::new();
        for own in attachment.network.plugins.iter().rev() {
            failures.extend(plugin::run(self.call(Command::Delete, attachment, alloc, own)).await.err());
        }
        failures
    }

    fn call(
        &self,
        command: Command,
        attachment: &Attachment,
        alloc: AllocId,
        own: &serde_json::Map<String, Value>,
    ) -> Call {
        let mut config = own.clone();
        config.insert("name".to_owned(), attachment.network.name.clone().into());
        config.insert("cniVersion".to_owned(), attachment.network.version.clone().into());
        if !attachment.result.is_null() && (command == Command::Add || attachment.network.deletes_by_result())
        {
            config.insert("prevResult".to_owned(), attachment.result.clone());
        }
        if configuration::maps_ports(own) {
            config.insert("runtimeConfig".to_owned(), json!({"portMappings": attachment.ports}));
        }
        Call {
            command,
            program: own.get("type").and_then(Value::as_str).unwrap_or_default().to_owned(),
            directories: self.plugins.clone(),
            container: alloc.to_string(),
            interface: INTERFACE,
            namespace: attachment.namespace.clone(),
            args: attachment.args.clone(),
            config: config.into(),
        }
    }
}

/// The entries of `portMappings` for one port. Without `hostIP`, it is open on every address.
fn mappings(port: &AllocatedPort) -> [Value; 2] {
    let inside = if port.to > 0 { port.to } else { i64::from(port.value) };
    ["tcp", "udp"].map(|protocol| {
        let mut mapping = json!({"hostPort": port.value, "containerPort": inside, "protocol": protocol});
        if !port.host_ip.is_empty() {
            mapping["hostIP"] = port.host_ip.clone().into();
        }
        mapping
    })
}

/// The allocation's address in a result: one in its namespace before one on the machine, then IPv4 before IPv6.
fn address(result: &Value) -> Option<&str> {
    let listed = result["ips"].as_array().into_iter().flatten().filter_map(|ip| {
        let index = ip["interface"].as_u64().and_then(|index| usize::try_from(index).ok());
        let interface = index.and_then(|index| result["interfaces"].get(index));
        let outside = interface.is_some_and(|found| found["sandbox"].as_str().is_none_or(str::is_empty));
        Some((outside, ip["address"].as_str()?))
    });
    // The form of versions before 0.3.0.
    let old = ["ip4", "ip6"].into_iter().filter_map(|key| Some((false, result[key]["ip"].as_str()?)));
    listed
        .chain(old)
        .min_by_key(|(outside, address)| (*outside, address.contains(':')))
        .map(|(_, address)| address)
}

/// The address of a result, without its prefix length, and the result's resolvers.
fn assigned(result: &Value) -> (String, Dns) {
    let address = address(result).unwrap_or_default();
    let texts = |key: &str| serde_json::from_value(result["dns"][key].clone()).unwrap_or_default();
    let mut dns = Dns { servers: texts("nameservers"), searches: texts("search"), options: texts("options") };
    if dns.searches.is_empty() {
        dns.searches.extend(result["dns"]["domain"].as_str().map(str::to_owned));
    }
    (address.split('/').next().unwrap_or_default().to_owned(), dns)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_ipv4_in_the_namespace_if_there_is_one() {
        let interfaces = json!([{"name": "bridge"}, {"name": "eth0", "sandbox": "/run/netns/a"}]);
        let host = json!({"address": "192.0.2.1/24", "interface": 0});
        let four = json!({"address": "192.0.2.2/24", "interface": 1});
        let six = json!({"address": "2001:db8::2/64", "interface": 1});
        for (result, address) in [
            (json!({"interfaces": interfaces, "ips": [host, six, four]}), "192.0.2.2"),
            (json!({"interfaces": interfaces, "ips": [host, six]}), "2001:db8::2"),
            (json!({"interfaces": interfaces, "ips": [host]}), "192.0.2.1"),
            (json!({"ips": [{"address": "2001:db8::3/64"}, {"address": "192.0.2.3/24"}]}), "192.0.2.3"),
            (json!({"ip6": {"ip": "2001:db8::4/64"}, "ip4": {"ip": "192.0.2.4/24"}}), "192.0.2.4"),
            (Value::Null, ""),
        ] {
            assert_eq!(assigned(&result).0, address, "{result}");
        }
    }
}

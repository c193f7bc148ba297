//! The attributes of the Consul agent that the node uses. While that agent is away, the node keeps the last ones.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use tokio::time::timeout;

use super::{Attributes, put};
use crate::node::live::LiveNode;
use crate::peers::consul::ledger::Ledger;
use crate::peers::consul::{Api, Consul};

const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// A node without Consul serves the services of Consul's jobs too. Jobs and clients compare this with the
/// versions that they need.
const VERSION_WITHOUT_CONSUL: &str = "1.22.0";

/// Gives the node the attributes that the last agent had. If it registered without them, the servers would stop the
/// system jobs that ask for one.
pub(crate) fn restore(node: &LiveNode, ledger: &Ledger) {
    node.change(|node| replace(&mut node.attributes, ledger.attributes()));
}

/// Asks Consul at intervals, and updates the node when the answer changes. Never returns.
pub(crate) async fn watch(consul: Arc<Consul>, ledger: Arc<Ledger>, node: Arc<LiveNode>) {
    let (mut link, mut last_error) = (consul.link.subscribe(), None);
    loop {
        let found = match consul.decided().await {
            Some(api) => ask(&api, &node).await,
            None => Ok(Attributes::new()),
        };
        match &found {
            Ok(found) if *found != ledger.attributes() => {
                ledger.put_attributes(found.clone()).await;
                restore(&node, &ledger);
            }
            Err(error) if Some(error) != last_error.as_ref() => {
                tracing::warn!(error, "cannot read the node's attributes from Consul");
            }
            _ => {}
        }
        last_error = found.err();
        // Either outcome is a reason to ask again.
        let _ = timeout(POLL_INTERVAL, link.changed()).await;
    }
}

/// Puts `found` in the place of all attributes about Consul.
pub(super) fn replace(attributes: &mut Attributes, found: Attributes) {
    attributes.retain(|key, _| !key.trim_start_matches("unique.").starts_with("consul."));
    put(attributes, "consul.version", VERSION_WITHOUT_CONSUL);
    attributes.extend(found);
}

async fn ask(api: &Api, node: &LiveNode) -> Result<Attributes, String> {
    let answer = api.ask_agent("self").await.map_err(|why| why.message)?;
    let own_ip = node.now().attributes.get("unique.network.ip-address").cloned().unwrap_or_default();
    described(&answer, api.has_tls(), &own_ip).ok_or_else(|| "its answer names no version".to_owned())
}

/// The attributes in the answer to `/v1/agent/self`, under the names that Nomad gives them.
fn described(agent: &Value, has_tls: bool, own_ip: &str) -> Option<Attributes> {
    let (config, details) = (&agent["Config"], &agent["DebugConfig"]);
    let is_paid = config["Version"].as_str()?.contains("+ent") || config["VersionMetadata"] == "ent";
    // Consul 1.14 gave gRPC with TLS a port of its own.
    let grpc = details.get("GRPCTLSPort").filter(|_| has_tls).unwrap_or(&details["GRPCPort"]);
    let mut attributes = Attributes::new();
    for (key, value) in [
        ("consul.version", &config["Version"]),
        ("consul.revision", &config["Revision"]),
        ("consul.datacenter", &config["Datacenter"]),
        ("consul.server", &config["Server"]),
        ("consul.segment", &agent["Member"]["Tags"]["segment"]),
        ("consul.connect", &details["ConnectEnabled"]),
        ("consul.grpc", grpc),
        ("consul.dns.port", &details["DNSPort"]),
        ("unique.consul.name", &config["NodeName"]),
    ] {
        match value {
            Value::String(text) if text.len() <= 256 => put(&mut attributes, key, text.trim()),
            Value::Bool(_) | Value::Number(_) => put(&mut attributes, key, value),
            _ => {}
        }
    }
    put(&mut attributes, "consul.sku", if is_paid { "ent" } else { "oss" });
    let features = agent["Stats"]["license"]["features"].as_str().unwrap_or_default();
    put(&mut attributes, "consul.ft.namespaces", features.contains("Namespaces"));
    if is_paid {
        put(&mut attributes, "consul.partition", config["Partition"].as_str().unwrap_or("default"));
    }
    put(
        &mut attributes,
        "unique.consul.dns.addr",
        dns_address(&details["DNSAddrs"], own_ip).unwrap_or_default(),
    );
    Some(attributes)
}

/// An address at which a task with a network of its own can reach Consul's DNS.
fn dns_address(listeners: &Value, own_ip: &str) -> Option<String> {
    let ip = |listener: &Value| Some(listener.as_str()?.rsplit('/').next()?.parse::<SocketAddr>().ok()?.ip());
    let ip = listeners.as_array()?.iter().filter_map(ip).find(|ip| !ip.is_loopback())?;
    Some(if ip.is_unspecified() { own_ip.to_owned() } else { ip.to_string() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn ports_and_addresses_are_those_that_a_task_can_use() {
        let found = |details: Value, has_tls: bool, key: &str| {
            let agent = json!({"Config": {"Version": "1.20.1"}, "DebugConfig": details});
            described(&agent, has_tls, "192.0.2.1").unwrap().remove(key)
        };
        let grpc = |details, has_tls| found(details, has_tls, "consul.grpc").unwrap();
        let both = json!({"GRPCPort": -1, "GRPCTLSPort": 8503});
        assert_eq!([grpc(both.clone(), false), grpc(both, true)], ["-1", "8503"]);
        assert_eq!(grpc(json!({"GRPCPort": 8502}), true), "8502");
        let dns = |listeners: &[&str]| found(json!({"DNSAddrs": listeners}), false, "unique.consul.dns.addr");
        assert_eq!(dns(&["tcp://127.0.0.1:8600"]), None);
        assert_eq!(dns(&["tcp://[::1]:53", "udp://192.0.2.7:53"]).unwrap(), "192.0.2.7");
        assert_eq!(dns(&["udp://0.0.0.0:53"]).unwrap(), "192.0.2.1");
        assert_eq!(described(&json!({}), false, ""), None);
    }
}

//! Finds the addresses of an upstream's healthy instances in a response of `health/connect`. Pure.

use std::collections::BTreeMap;
use std::net::IpAddr;

use model::resources::AllocatedPort;
use serde::Deserialize;
use sorting::SliceOrder;

use super::ports::BRIDGE_TAG;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Instance {
    node: Address,
    service: Service,
    checks: Option<Vec<Check>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Service {
    #[serde(default)]
    address: String,
    #[serde(default)]
    port: i64,
    tagged_addresses: Option<BTreeMap<String, Address>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Address {
    address: String,
    #[serde(default)]
    port: i64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Check {
    status: String,
}

/// `own_ports` are those of the calling group.
pub(super) fn healthy(instances: Vec<Instance>, own_ports: &[AllocatedPort]) -> Vec<String> {
    let healthy = instances
        .iter()
        .filter(|instance| instance.checks.iter().flatten().all(|check| check.status != "critical"));
    let mut addresses = Vec::from_iter(healthy.map(|instance| address(instance, own_ports)));
    addresses.order();
    addresses
}

fn address(Instance { node, service, .. }: &Instance, own_ports: &[AllocatedPort]) -> String {
    let (host, port) =
        (if service.address.is_empty() { &node.address } else { &service.address }, service.port);
    // A group cannot reach its own published ports without hairpin mode, nor those on the machine's loopback address.
    if let Some(own) = own_ports.iter().find(|own| own.host_ip == *host && i64::from(own.value) == port) {
        return gotext::host_port("127.0.0.1", if own.to > 0 { own.to } else { port });
    }
    match service.tagged_addresses.as_ref().and_then(|tagged| tagged.get(BRIDGE_TAG)) {
        Some(inner) if host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()) => {
            gotext::host_port(&inner.address, inner.port)
        }
        _ => gotext::host_port(host, port),
    }
}

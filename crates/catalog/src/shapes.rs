//! Consul's JSON for nodes, services and checks.

use std::collections::BTreeMap;
use std::net::IpAddr;

use model::Node;
use model::job::CheckKind;
use model::service_registration::{CheckState, Health};
use serde_json::{Map, Value, json};

use crate::instance::node_health;
use crate::{Catalog, Instance, node_address};

impl Catalog<'_> {
    pub(crate) fn node_meta(&self, node: &Node) -> BTreeMap<String, String> {
        let mut meta = if self.sees_nodes { node.meta.clone() } else { BTreeMap::new() };
        meta.entry("consul-network-segment".to_owned()).or_default();
        meta
    }

    pub(crate) fn node_json(&self, node: &Node) -> Value {
        let address = node_address(node);
        let tagged: Value =
            ["lan", "wan"].iter().chain(family_tags(address)).map(|tag| (*tag, address)).collect();
        json!({
            "ID": node.id.text(), "Node": node.name, "Address": address, "Datacenter": node.datacenter,
            "TaggedAddresses": tagged, "Meta": self.node_meta(node),
            "CreateIndex": node.create_index, "ModifyIndex": node.modify_index,
        })
    }

    /// An entry of `catalog/service`: the node's fields, and the service's with a prefix.
    pub(crate) fn flat_json(&self, instance: Instance<'_>) -> Value {
        let node = fields(self.node_json(instance.node));
        let node =
            node.map(|(name, value)| (if name == "Meta" { "NodeMeta".to_owned() } else { name }, value));
        let service = fields(service(instance)).map(|(name, value)| match name.as_str() {
            "Service" => ("ServiceName".to_owned(), value),
            "CreateIndex" | "ModifyIndex" => (name, value),
            _ => (format!("Service{name}"), value),
        });
        node.chain([("ServiceKind".to_owned(), json!(""))]).chain(service).collect()
    }
}

/// A service as an agent lists it.
pub(crate) fn agent_service(instance: Instance<'_>) -> Value {
    let (service, address) = (instance.service, instance.address());
    let mut shown = json!({
        "ID": service.id, "Service": service.service_name, "Tags": service.tags, "Meta": service.consul_meta(),
        "Address": address, "Port": service.port, "EnableTagOverride": false,
        "Weights": {"Passing": service.weight(Health::Passing), "Warning": service.weight(Health::Warning)},
    });
    for (field, value) in service.consul_mesh_fields(str::to_owned) {
        shown[field] = value;
    }
    let own = family_tags(address).iter().map(|tag| (*tag, address, service.port));
    for (tag, address, port) in own.chain(service.tagged_addresses()) {
        shown["TaggedAddresses"][tag] = json!({"Address": address, "Port": port});
    }
    shown
}

/// A service as the catalogue lists it.
pub(crate) fn service(instance: Instance<'_>) -> Value {
    let more = json!({
        "Proxy": {"MeshGateway": {}, "Expose": {}}, "Connect": {},
        "CreateIndex": instance.service.create_index, "ModifyIndex": instance.service.changed_index(),
    });
    fields(more).chain(fields(agent_service(instance))).collect()
}

pub(crate) fn checks(Instance { service, node }: Instance<'_>) -> impl Iterator<Item = Value> {
    service.checks().iter().map(move |CheckState { id, name, kind, notes, health, output, .. }| {
        json!({
            "Node": node.name, "CheckID": format!("_nomad-check-{id}"), "Name": name, "Status": health.as_str(),
            "Notes": notes, "Output": output,
            "Type": if *kind == CheckKind::Script { "ttl" } else { kind.as_str() }, "Definition": {},
            "ServiceID": service.id, "ServiceName": service.service_name, "ServiceTags": service.tags,
            "CreateIndex": service.create_index, "ModifyIndex": service.changed_index(),
        })
    })
}

/// A node's heartbeat, under the name by which Consul's readers know a node's check.
pub(crate) fn node_check(node: &Node) -> Value {
    let output =
        if node.is_unreachable() { "Agent not live or unreachable" } else { "Agent alive and reachable" };
    json!({
        "Node": node.name, "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": node_health(node).as_str(),
        "Notes": "", "Output": output, "Type": "", "Definition": {}, "ServiceID": "", "ServiceName": "", "ServiceTags": [],
        "CreateIndex": node.create_index, "ModifyIndex": node.modify_index,
    })
}

fn family_tags(address: &str) -> &'static [&'static str] {
    match address.parse() {
        Ok(IpAddr::V4(_)) => &["lan_ipv4", "wan_ipv4"],
        Ok(IpAddr::V6(_)) => &["lan_ipv6", "wan_ipv6"],
        Err(_) => &[],
    }
}

fn fields(object: Value) -> impl Iterator<Item = (String, Value)> {
    if let Value::Object(fields) = object { fields.into_iter() } else { Map::new().into_iter() }
}

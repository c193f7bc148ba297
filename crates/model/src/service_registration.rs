//! One allocation's instance of a service, as listed by `GET /v1/service/:name`.

mod health;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use health::{CheckState, Health};

use crate::id::{AllocId, NodeId};
use crate::mesh::{Entrance, SIDECAR_SUFFIX};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ServiceRegistration {
    /// See [`registration_id`].
    pub id: String,
    pub service_name: String,
    pub namespace: String,
    pub node_id: NodeId,
    pub datacenter: String,
    pub job_id: String,
    pub alloc_id: AllocId,
    pub tags: Vec<String>,
    pub address: String,
    /// 0 if the service has no port.
    pub port: i64,
    /// What only DNS and Consul's readers see. A change of it leaves `modify_index` alone. `None` from older agents.
    pub details: Option<Details>,
    /// Its allocation is lost, and may still run. No list shows it, and only the mesh and the ingress may call it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_lost: bool,
    pub create_index: u64,
    pub modify_index: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Details {
    pub meta: BTreeMap<String, String>,
    pub tagged_addresses: BTreeMap<String, String>,
    /// The weights in DNS; 0 for the default of 1.
    pub passing_weight: u16,
    pub warning_weight: u16,
    pub checks: Vec<CheckState>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entrance: Option<Box<Entrance>>,
    /// Index of the last change of the details.
    pub index: u64,
}

/// Id of a registration. `of` is the task, or `group-` and the group's name.
pub fn registration_id(alloc: AllocId, of: &str, service: &str, port_label: &str) -> String {
    format!("_nomad-task-{alloc}-{of}-{service}-{port_label}")
}

impl ServiceRegistration {
    /// The service of the mesh for which this instance takes calls, and how.
    pub fn entrance(&self) -> Option<(&str, &Entrance)> {
        Some(match self.details.as_ref()?.entrance.as_deref()? {
            native @ Entrance::Native => (&self.service_name, native),
            sidecar => (self.service_name.strip_suffix(SIDECAR_SUFFIX)?, sidecar),
        })
    }

    /// The fields that Consul has for a service in the mesh. `id` gives a registration's id there.
    pub fn consul_mesh_fields(&self, id: impl Fn(&str) -> String) -> Vec<(&'static str, serde_json::Value)> {
        use serde_json::json;
        match self.entrance() {
            None => Vec::new(),
            Some((_, Entrance::Native)) => vec![("Connect", json!({"Native": true}))],
            Some((name, Entrance::Sidecar { service_id, local_address, local_port, upstreams })) => {
                let upstream = |(name, port): &(String, i64)| json!({"DestinationType": "service", "DestinationName": name, "LocalBindPort": port});
                let proxy = json!({
                    "DestinationServiceName": name, "DestinationServiceID": id(service_id),
                    "LocalServiceAddress": local_address, "LocalServicePort": local_port,
                    "Upstreams": Vec::from_iter(upstreams.iter().map(upstream)), "MeshGateway": {}, "Expose": {},
                });
                vec![("Kind", json!(crate::mesh::PROXY)), ("Proxy", proxy)]
            }
        }
    }

    pub fn checks(&self) -> &[CheckState] {
        self.details.as_ref().map_or(&[], |details| &details.checks)
    }

    /// Its weight in DNS while it has this health.
    pub fn weight(&self, health: Health) -> u16 {
        let weight = |details: &Details| {
            if health == Health::Passing { details.passing_weight } else { details.warning_weight }
        };
        self.details.as_ref().map_or(1, weight).max(1)
    }

    /// Its metadata, with the mark that Nomad adds for Consul and that readers filter by.
    pub fn consul_meta(&self) -> BTreeMap<String, String> {
        let mut meta = self.details.as_ref().map(|details| details.meta.clone()).unwrap_or_default();
        meta.insert("external-source".to_owned(), "nomad".to_owned());
        meta
    }

    /// Its tagged addresses, each as tag, host and port.
    pub fn tagged_addresses(&self) -> impl Iterator<Item = (&str, &str, i64)> {
        self.details.iter().flat_map(|details| &details.tagged_addresses).map(|(tag, address)| {
            let split =
                address.rsplit_once(':').filter(|(host, _)| !host.contains(':') || host.ends_with(']'));
            let split =
                split.and_then(|(host, port)| Some((host.trim_matches(['[', ']']), port.parse().ok()?)));
            let (host, port) = split.unwrap_or((address, self.port));
            (tag.as_str(), host, port)
        })
    }

    /// The worst state of its checks.
    pub fn health(&self) -> Health {
        self.checks().iter().map(|check| check.health).min().unwrap_or(Health::Passing)
    }

    /// Index of its last change, details included.
    pub fn changed_index(&self) -> u64 {
        self.modify_index.max(self.details.as_ref().map_or(0, |details| details.index))
    }

    /// True if the registrations are equal apart from their indexes and details.
    pub fn same(&self, other: &ServiceRegistration) -> bool {
        let plain =
            |it: &Self| ServiceRegistration { create_index: 0, modify_index: 0, details: None, ..it.clone() };
        plain(self) == plain(other)
    }
}

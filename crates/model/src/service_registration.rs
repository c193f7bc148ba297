//! One allocation's instance of a service, as listed by `GET /v1/service/:name`.

use serde::{Deserialize, Serialize};

use crate::id::{AllocId, NodeId};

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
    pub create_index: u64,
    pub modify_index: u64,
}

/// Id of a registration. `of` is the task, or `group-` and the group's name.
pub fn registration_id(alloc: AllocId, of: &str, service: &str, port_label: &str) -> String {
    format!("_nomad-task-{alloc}-{of}-{service}-{port_label}")
}

impl ServiceRegistration {
    /// True if the registrations are equal apart from their indexes.
    pub fn same(&self, other: &ServiceRegistration) -> bool {
        let plain = |it: &Self| ServiceRegistration { create_index: 0, modify_index: 0, ..it.clone() };
        plain(self) == plain(other)
    }
}

//! Types of the services API.

use crate::shape::shape;

shape! {
    /// One allocation's instance of a service.
    ServiceRegistration {
        /// The address of the instance.
        "Address" address: String,
        "AllocID" alloc_id: String,
        "CreateIndex" create_index: u64,
        /// The datacenter of its node.
        "Datacenter" datacenter: String,
        /// The id of the registration.
        "ID" id: String,
        "JobID" job_id: String,
        "ModifyIndex" modify_index: u64,
        "Namespace" namespace: String,
        "NodeID" node_id: String,
        /// The port of the instance.
        "Port" port: i64,
        /// The name of the service.
        "ServiceName" service_name: String,
        /// The tags of the instance.
        "Tags" tags: Vec<String>,
    }
    /// The services of one namespace.
    NamespaceServices {
        /// The name of the namespace.
        "Namespace" namespace: String,
        /// Its services.
        "Services" services: Vec<ServiceStub>,
    }
    /// A service in a list, with the tags of all of its registrations.
    ServiceStub like ServiceRegistration {
        "ServiceName" service_name: String,
        /// The tags of all its instances.
        "Tags" tags: Vec<String>,
    }
}

impl From<&model::ServiceRegistration> for ServiceRegistration {
    fn from(registration: &model::ServiceRegistration) -> Self {
        ServiceRegistration {
            address: registration.address.clone(),
            alloc_id: registration.alloc_id.text(),
            create_index: registration.create_index,
            datacenter: registration.datacenter.clone(),
            id: registration.id.clone(),
            job_id: registration.job_id.clone(),
            modify_index: registration.modify_index,
            namespace: registration.namespace.clone(),
            node_id: registration.node_id.text(),
            port: registration.port,
            service_name: registration.service_name.clone(),
            tags: registration.tags.clone(),
        }
    }
}

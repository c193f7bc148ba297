//! The identities with which services and tasks log in to Consul.

use model::Job;
use model::job::{Service, ServiceProvider, WorkloadIdentity};
use proto::v1::Sign;
use proto::{CONSUL_SERVICE_IDENTITY, CONSUL_TASK_IDENTITY};

use crate::Identities;

/// Consul takes no longer name for a service.
const NAME_BYTES_MAX: usize = 256;

impl Identities<'_> {
    /// Gives the configured identities to the services and tasks that use Consul and declare none.
    pub(crate) fn add_consul_identities(self, job: &mut Job) {
        let consul = &self.app.options.consul;
        let complete = |service: &mut Service| {
            if service.provider == ServiceProvider::Nomad {
                return;
            }
            let configured = || consul.service_identity.as_ref().map(|block| block.named(""));
            let identity = service.identity.take().or_else(configured);
            service.identity = identity.map(|identity| named_after(service, identity));
        };
        for group in &mut job.task_groups {
            group.services.iter_mut().for_each(&complete);
            for task in &mut group.tasks {
                task.services.iter_mut().for_each(&complete);
                let lacks = (group.consul.is_some() || task.consul.is_some())
                    && !task.identities.iter().any(|identity| identity.name == CONSUL_TASK_IDENTITY);
                let configured = consul.task_identity.as_ref().filter(|_| lacks);
                task.identities.0.extend(configured.map(|block| block.named(CONSUL_TASK_IDENTITY)));
            }
        }
    }
}

/// The identity of the service that a node asks about, and the name for its claims.
pub(super) fn of_service<'a>(
    services: &[Service],
    asked: &'a Sign,
) -> Result<(WorkloadIdentity, &'a str), &'static str> {
    let mut named = services.iter().filter(|service| service.name == asked.service);
    // An earlier release has stored the identity as it was written.
    let identity = named.find_map(|service| Some(named_after(service, service.identity.clone()?)));
    let identity = identity.ok_or("the allocation has no such service with an identity")?;
    let name = if asked.service.contains("${") { &asked.interpolated_service } else { &asked.service };
    match name.len() {
        1..=NAME_BYTES_MAX => Ok((identity, name)),
        _ => Err("the name of the service is empty or too long"),
    }
}

/// The names are those that Nomad gives, so that a job which moves between the two stays the same.
fn named_after(service: &Service, identity: WorkloadIdentity) -> WorkloadIdentity {
    let Service { task_name, name, port_label, .. } = service;
    let task = if task_name.is_empty() { String::new() } else { format!("{task_name}-") };
    WorkloadIdentity {
        name: format!("{CONSUL_SERVICE_IDENTITY}{task}{name}-{port_label}"),
        service_name: name.clone(),
        ..identity
    }
}

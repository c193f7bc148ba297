//! The registration of a service's sidecar, which has the service's health and a check of its own port.

use model::ServiceRegistration;
use model::job::{AddressMode, CheckKind, Service, ServiceCheck, TaskGroup};
use model::mesh::{Entrance, SIDECAR_SUFFIX};
use model::service_registration::CheckState;
use model::wire::Ns;

use super::Site;
use crate::peers::services::{ALIAS_SUFFIX, ActiveServices, is_alias};
use crate::task::mesh::ports::{self, BRIDGE_TAG};

const INTERVAL: Ns = Ns(5_000_000_000);

/// The service that stands for the sidecar, before interpolation. It takes from its service only what is named here.
pub(super) fn of(group: &TaskGroup, service: &Service) -> Option<Service> {
    let sidecar = service.sidecar()?;
    let name = "Connect Sidecar Listening".to_owned();
    let check = ServiceCheck {
        name,
        kind: CheckKind::Tcp,
        interval: INTERVAL,
        timeout: INTERVAL,
        ..ServiceCheck::default()
    };
    // A CNI network may publish no ports on the node. Its jobs must turn off the check, which asks there.
    let is_unpublished = sidecar.disable_default_tcp_check
        && group.networks.iter().any(|network| network.mode.starts_with("cni/"));
    let (tags, canary_tags) = match sidecar.tags.is_empty() {
        true => (service.tags.clone(), service.canary_tags.clone()),
        false => (sidecar.tags.clone(), Default::default()),
    };
    let (meta, canary_meta) = match sidecar.meta.is_empty() {
        true => (service.meta.clone(), service.canary_meta.clone()),
        false => (sidecar.meta.clone(), Default::default()),
    };
    Some(Service {
        name: format!("{}{SIDECAR_SUFFIX}", service.name),
        port_label: service.sidecar_port()?,
        address_mode: if is_unpublished { service.address_mode.clone() } else { AddressMode::Host },
        checks: Vec::from_iter((!sidecar.disable_default_tcp_check).then_some(check)).into(),
        tags,
        canary_tags,
        meta,
        canary_meta,
        provider: service.provider.clone(),
        weights: service.weights.clone(),
        ..Service::default()
    })
}

impl Site<'_> {
    /// `service` has just been registered. Both are interpolated.
    pub(super) fn register_sidecar(
        &self,
        service: &Service,
        sidecar: &Service,
        inner_ip: &str,
        active: &mut ActiveServices,
    ) {
        self.register(sidecar, &service.name, active);
        let [.., beside, ServiceRegistration { id, details: Some(details), .. }] =
            &mut active.registrations[..]
        else {
            return;
        };
        // In Consul, the service's token registers its sidecar too.
        if let Some(of_service) = active.for_consul.get(&beside.id).cloned() {
            active.for_consul.insert(id.clone(), of_service);
        }
        if let Some(port) = ports::inside(self.alloc, &sidecar.port_label).filter(|_| !inner_ip.is_empty()) {
            details.tagged_addresses.insert(BRIDGE_TAG.to_owned(), gotext::host_port(inner_ip, port));
        }
        if let Some(spec) = details.checks.first().and_then(|check| active.checks.get_mut(&check.id)) {
            let mut tasks = self.alloc.group().into_iter().flat_map(|group| &group.tasks);
            spec.proxy_task =
                tasks.find(|task| task.sidecar_for() == Some(&service.name)).map(|task| task.name.clone());
        }
        details.checks.push(CheckState {
            id: format!("{}-{}{ALIAS_SUFFIX}", self.alloc.id, service.name),
            name: format!("Connect Sidecar Aliasing {}", service.name),
            kind: "alias".into(),
            ..CheckState::default()
        });
        let (address, local_port) = ports::local(self.alloc, service, &service.port_label);
        details.entrance = Some(Box::new(Entrance::Sidecar {
            service_id: beside.id.clone(),
            local_address: address.to_owned(),
            local_port,
            upstreams: service
                .upstreams()
                .map(|one| (one.destination_name.clone(), one.local_bind_port))
                .collect(),
        }));
    }
}

/// Gives each sidecar the health of its service, which stands just before it.
pub(crate) fn mirror_health(registrations: &mut [ServiceRegistration]) {
    let mut before = Default::default();
    for registration in registrations {
        for alias in registration
            .details
            .iter_mut()
            .flat_map(|details| &mut details.checks)
            .filter(|check| is_alias(check))
        {
            (alias.health, alias.unprobed) = before;
        }
        before = (registration.health(), registration.checks().iter().any(|check| check.unprobed));
    }
}

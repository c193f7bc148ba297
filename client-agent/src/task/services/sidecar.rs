//! The registration of a service's sidecar, which has the service's health and a check of its own port.

use model::ServiceRegistration;
use model::job::{CheckKind, Service, ServiceCheck};
use model::mesh::{Entrance, SIDECAR_SUFFIX};
use model::service_registration::CheckState;
use model::wire::Ns;

use super::Site;
use crate::peers::services::{ALIAS_SUFFIX, ActiveServices, is_alias};
use crate::task::mesh::ports::{self, BRIDGE_TAG};

const INTERVAL: Ns = Ns(5_000_000_000);

/// The service that stands for the sidecar, before interpolation.
pub(super) fn of(service: &Service) -> Option<Service> {
    let sidecar = service.sidecar()?;
    let name = "Connect Sidecar Listening".to_owned();
    let check = ServiceCheck {
        name,
        kind: CheckKind::Tcp,
        interval: INTERVAL,
        timeout: INTERVAL,
        ..ServiceCheck::default()
    };
    let mut own = Service {
        name: format!("{}{SIDECAR_SUFFIX}", service.name),
        port_label: service.sidecar_port()?,
        checks: Vec::from_iter((!sidecar.disable_default_tcp_check).then_some(check)).into(),
        ..service.clone()
    };
    (own.connect, own.check_restart, own.tagged_addresses, own.address) = Default::default();
    if !sidecar.tags.is_empty() {
        (own.tags, own.canary_tags) = (sidecar.tags.clone(), Default::default());
    }
    if !sidecar.meta.is_empty() {
        (own.meta, own.canary_meta) = (sidecar.meta.clone(), Default::default());
    }
    Some(own)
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

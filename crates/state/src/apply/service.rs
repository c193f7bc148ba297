//! Applies the service registrations that client agents report.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::id::{AllocId, JobKey, NodeId};
use model::service_registration::Details;
use model::{Allocation, ClientStatus, ServiceRegistration};

use super::Tx;
use crate::Rule;
use crate::event::Event;
use crate::outcome::Refusal;
use crate::row::RowKey;
use crate::table::{Table, services};

/// Maximum number of registrations per allocation. Further ones are ignored.
const SERVICES_MAX: usize = 1000;

impl Tx<'_> {
    /// Replaces an allocation's registrations. Owner and location come from the allocation, not from the agent.
    pub(super) fn set_services(&mut self, alloc: &Allocation, wanted: &[ServiceRegistration]) {
        let datacenter =
            self.state.node(alloc.node_id).map(|node| node.datacenter.clone()).unwrap_or_default();
        let mut fresh: BTreeMap<String, ServiceRegistration> = BTreeMap::new();
        let sound = |given: &&ServiceRegistration| {
            !given.service_name.is_empty() && !given.service_name.contains('\0') && !given.id.contains('\0')
        };
        for given in wanted.iter().filter(sound).take(SERVICES_MAX) {
            let registration = ServiceRegistration {
                namespace: alloc.namespace.clone(),
                node_id: alloc.node_id,
                datacenter: datacenter.clone(),
                job_id: alloc.job_id.clone(),
                alloc_id: alloc.id,
                is_lost: false,
                ..given.clone()
            };
            fresh.insert(services::name(&registration), registration);
        }
        let gone: Vec<String> = self
            .state
            .services
            .of_alloc(alloc.id)
            .map(|known| services::name(known))
            .filter(|name| !fresh.contains_key(name))
            .collect();
        for name in gone {
            self.remove_service(&name);
        }
        for (name, registration) in fresh {
            self.put_service(&name, registration);
        }
    }

    /// Takes the registrations of an allocation that has ended out of the catalogue.
    ///
    /// Those of a lost one are remembered, because its tasks may serve on while only their agent is away.
    pub(super) fn end_services_of(&mut self, alloc: &Allocation) {
        let may_serve_on = alloc.client_status == ClientStatus::Lost
            && self.has_rule(Rule::LostServicesAreRemembered)
            && self.state.node(alloc.node_id).is_some_and(|node| node.is_unreachable());
        if !may_serve_on {
            return self.remove_services_of(alloc.id);
        }
        for listed in Vec::from_iter(self.state.services_of_alloc(alloc.id).cloned()) {
            self.remove_service(&services::name(&listed));
            self.state.services.put(Arc::new(ServiceRegistration { is_lost: true, ..(*listed).clone() }));
        }
    }

    /// A node that returns stops its lost allocations, and their ports can go to others.
    pub(super) fn forget_lost_services_on(&mut self, node: NodeId) {
        let lost = self.state.allocs_of_node(node).filter(|alloc| alloc.client_status == ClientStatus::Lost);
        for alloc in Vec::from_iter(lost.map(|alloc| alloc.id)) {
            self.remove_services_of(alloc);
        }
    }

    /// Removes every registration of an allocation.
    pub(super) fn remove_services_of(&mut self, alloc: AllocId) {
        let names: Vec<String> =
            self.state.services.of_alloc(alloc).map(|known| services::name(known)).collect();
        for name in names {
            self.remove_service(&name);
        }
    }

    /// Removes one registration by name and id.
    pub(super) fn delete_service(&mut self, namespace: &str, service: &str, id: &str) -> Result<(), Refusal> {
        let name = services::prefix(namespace, service) + id;
        if self.remove_service(&name) { Ok(()) } else { Err(Refusal::UnknownService) }
    }

    fn put_service(&mut self, name: &str, mut registration: ServiceRegistration) {
        let old = self.state.services.named(name);
        // The agent chooses the id, and must not replace the registration of another node with it.
        if old.is_some_and(|old| old.node_id != registration.node_id) {
            return;
        }
        let old_details = old.and_then(|old| old.details.as_ref());
        if let Some(details) = &mut registration.details {
            carry_over(details, old_details, self.index);
        }
        let unchanged = old.filter(|old| old.same(&registration));
        if unchanged.is_some() && old_details == registration.details.as_ref() {
            return;
        }
        registration.create_index = old.map_or(self.index, |old| old.create_index);
        registration.modify_index = unchanged.map_or(self.index, |old| old.modify_index);
        let registration = Arc::new(registration);
        if unchanged.is_none() {
            self.events.push(Event::Service { registration: registration.clone(), deleted: false });
        }
        self.state.jobs.mark_changed(&JobKey::new(&registration.namespace, &registration.job_id));
        self.state.services.put(registration);
        self.dirty.push(RowKey::service(name));
        self.touch_table(Table::Services);
    }

    fn remove_service(&mut self, name: &str) -> bool {
        let Some(registration) = self.state.services.remove(name) else {
            return false;
        };
        self.dirty.push(RowKey::service(name));
        self.touch_table(Table::Services);
        self.state.jobs.mark_changed(&JobKey::new(&registration.namespace, &registration.job_id));
        if !registration.is_lost {
            self.events.push(Event::Service { registration, deleted: true });
        }
        true
    }
}

/// Keeps the known states of checks without a result, and moves the index only if something has changed.
fn carry_over(details: &mut Details, old: Option<&Details>, index: u64) {
    for check in details.checks.iter_mut().filter(|check| check.unprobed) {
        if let Some(known) = old.and_then(|old| old.checks.iter().find(|known| known.id == check.id)) {
            check.clone_from(known);
        }
    }
    details.index = old.map_or(0, |old| old.index);
    if old != Some(details) {
        details.index = index;
    }
}

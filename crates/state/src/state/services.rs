//! Queries of service registrations: those in the catalogue, and those that may serve on without their agent.

use std::sync::Arc;

use model::alloc::Leaving;
use model::id::AllocId;
use model::{Allocation, ServiceRegistration};

use crate::State;
use crate::table::services::prefix;

fn is_listed(service: &&Arc<ServiceRegistration>) -> bool {
    !service.is_lost
}

impl State {
    /// An allocation's service registrations, by name.
    pub fn services_of_alloc(&self, alloc: AllocId) -> impl Iterator<Item = &Arc<ServiceRegistration>> {
        self.services.of_alloc(alloc).filter(is_listed)
    }

    /// Registrations of one service, by id.
    pub fn services_named<'a>(
        &'a self,
        namespace: &str,
        service: &str,
    ) -> impl Iterator<Item = &'a Arc<ServiceRegistration>> + use<'a> {
        self.services.starting_with(&prefix(namespace, service)).filter(is_listed)
    }

    /// Registrations of a service in all namespaces, without regard to case.
    pub fn services_everywhere<'a>(
        &'a self,
        service: &str,
    ) -> impl Iterator<Item = &'a Arc<ServiceRegistration>> + use<'a> {
        self.services.everywhere(service).filter(is_listed)
    }

    /// The namespaces in which a job declares a service, stopped or not, or has an instance of it. They repeat.
    pub fn namespaces_of_service<'a>(&'a self, service: &str) -> impl Iterator<Item = &'a str> + use<'a> {
        let jobs = self.jobs.links.service_names.get(&service.to_ascii_lowercase()).into_iter().flatten();
        jobs.map(|job| job.namespace())
            .chain(self.services.everywhere(service).map(|one| one.namespace.as_str()))
    }

    /// Registrations of one namespace, by name and id.
    pub fn services_of_namespace<'a>(
        &'a self,
        namespace: &str,
    ) -> impl Iterator<Item = &'a Arc<ServiceRegistration>> + use<'a> {
        self.services.starting_with(&format!("{namespace}\0")).filter(is_listed)
    }

    /// All registrations, by namespace, name and id.
    pub fn services(&self) -> impl Iterator<Item = &Arc<ServiceRegistration>> {
        self.services.starting_with("").filter(is_listed)
    }

    /// The same, and those of lost allocations that are [unattended](Self::is_unattended).
    pub fn services_that_may_run(&self) -> impl Iterator<Item = &Arc<ServiceRegistration>> {
        self.services.starting_with("").filter(|service| self.may_run(service))
    }

    pub(super) fn may_run(&self, service: &ServiceRegistration) -> bool {
        !service.is_lost || self.is_unattended(service)
    }

    /// True if the instance's node does not report, and the servers have neither stopped it nor started a replacement.
    ///
    /// It may well serve: its agent can have stopped, or be partitioned from the servers alone.
    pub fn is_unattended(&self, service: &ServiceRegistration) -> bool {
        // After a restore, the backup does not say what a silent node runs now.
        self.node(service.node_id).is_some_and(|node| node.is_unreachable() && !node.owes_inventory)
            && self.alloc(service.alloc_id).is_some_and(|alloc| self.is_still_wanted(alloc))
    }

    fn is_still_wanted(&self, alloc: &Allocation) -> bool {
        let Some(job) = self.job(&alloc.job_key()).filter(|job| job.create_index == alloc.job_create_index)
        else {
            return false;
        };
        let next = |earlier: &Allocation| self.alloc(earlier.next_allocation).map(|next| &**next);
        let successors = std::iter::successors(next(alloc), |earlier| next(earlier));
        !job.stop
            && alloc.is_counted_by(job)
            && alloc.leaving().is_none_or(|why| why == Leaving::Lost)
            && !successors.take(Allocation::DISK_LINE_MAX).any(Allocation::has_begun)
    }
}

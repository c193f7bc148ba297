//! The services that the node's allocations want Consul to list.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::AllocId;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::Consul;
use super::ledger::Ledger;
use crate::peers::services::ActiveServices;

pub(crate) struct Registrations {
    pub(crate) consul: Arc<Consul>,
    pub(super) ledger: Arc<Ledger>,
    wanted: Mutex<BTreeMap<AllocId, Arc<Wanted>>>,
    id_prefix: Mutex<String>,
    pub(super) changed: Notify,
}

/// Receives what Consul says about an allocation's checks.
pub(crate) trait CheckResults: Send + Sync {
    /// Records whether a deployment still has to wait for Consul's result of a check.
    fn await_consul(&self, id: &str, awaits: bool);
}

/// One allocation's services, and where Consul's results of their checks go.
pub(super) struct Wanted {
    pub(super) alloc: AllocId,
    pub(super) services: ActiveServices,
    pub(super) results: Arc<dyn CheckResults>,
}

impl Registrations {
    pub(crate) fn new(consul: Arc<Consul>, ledger: Arc<Ledger>) -> Self {
        let id_prefix = Mutex::new(consul.settings.service_id_prefix.clone());
        Registrations { consul, ledger, wanted: Mutex::default(), id_prefix, changed: Notify::new() }
    }

    /// Moves all entries to ids with this prefix.
    pub(crate) fn set_id_prefix(&self, prefix: String) {
        *self.id_prefix.lock() = prefix;
        self.changed.notify_one();
    }

    pub(super) fn id_prefix(&self) -> String {
        self.id_prefix.lock().clone()
    }

    /// Replaces the services of an allocation.
    pub(crate) fn set(&self, alloc: AllocId, services: ActiveServices, results: Arc<dyn CheckResults>) {
        let mut wanted = self.wanted.lock();
        if wanted.get(&alloc).map_or(services.for_consul.is_empty(), |known| known.services == services) {
            return;
        }
        let fresh = Wanted { alloc, services, results };
        if self.consul.api().is_some() {
            fresh
                .checks()
                .filter(|check| check.unprobed)
                .for_each(|check| fresh.results.await_consul(&check.id, true));
        }
        match fresh.services.for_consul.is_empty() {
            true => wanted.remove(&alloc),
            false => wanted.insert(alloc, Arc::new(fresh)),
        };
        self.changed.notify_one();
    }

    /// Says whether a task of the allocation runs or may start. When none does, its tokens are logged out.
    pub(crate) fn set_alive(&self, alloc: AllocId, is_alive: bool) {
        if self.ledger.set_alive(alloc, is_alive) {
            self.changed.notify_one();
        }
    }

    pub(super) fn wanted(&self) -> Vec<Arc<Wanted>> {
        self.wanted.lock().values().cloned().collect()
    }
}

//! Queries of quotas, and the upkeep of their usage.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::quota::{Budget, HOST_VOLUMES, Quota, Usage, VARIABLES, mebibytes};
use model::{AllocId, Allocation};

use super::State;

impl State {
    pub fn quota(&self, name: &str) -> Option<&Arc<Quota>> {
        self.cluster.quotas.get(name)
    }

    /// Quotas with this prefix, by name.
    pub fn quotas<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Arc<Quota>> {
        self.cluster.quotas.starting_with(prefix)
    }

    /// The quota that limits a namespace.
    pub fn quota_of(&self, namespace: &str) -> Option<&Arc<Quota>> {
        self.quota(&self.namespace(namespace)?.quota)
    }

    /// The names of the namespaces that share a quota.
    pub fn namespaces_of_quota<'a>(&'a self, quota: &'a str) -> impl Iterator<Item = &'a str> {
        self.namespaces("")
            .filter(move |namespace| namespace.quota == quota)
            .map(|namespace| &*namespace.name)
    }

    /// What the allocations under a quota use.
    pub fn quota_usage(&self, quota: &str) -> Usage {
        self.cluster.quota_usage.get(quota).map(|usage| (**usage).clone()).unwrap_or_default()
    }

    /// What a namespace may still place once its allocations in `leaving` are gone. `None` without a quota.
    pub fn quota_budget(
        &self,
        namespace: &str,
        leaving: impl IntoIterator<Item = AllocId>,
    ) -> Option<Budget<'_>> {
        let quota = self.quota_of(namespace)?;
        let mut usage = self.quota_usage(&quota.name);
        for alloc in BTreeSet::from_iter(leaving).into_iter().filter_map(|id| self.alloc(id)) {
            usage.remove(alloc);
        }
        Some(Budget { quota, usage })
    }

    /// Bytes of the encrypted variables under a quota.
    pub fn variable_bytes(&self, quota: &str) -> u64 {
        self.namespaces_of_quota(quota).map(|namespace| self.variables.bytes_in(namespace)).sum()
    }

    /// Refuses a new or changed host volume that its namespace's quota has no room for.
    pub fn check_quota_of_volume(&self, volume: &model::node::DynamicVolume) -> Result<(), String> {
        let Some(quota) = self.quota_of(&volume.namespace) else { return Ok(()) };
        for pool in [None, Some(volume.node_pool.as_str())] {
            // A volume that asks for no size still needs a quota that allows any.
            let used = self.host_volume_bytes(&quota.name, pool, &volume.id);
            let bytes = used.saturating_add(volume.charged_bytes().max(1));
            quota.check_storage(pool, model::quota::HOST_VOLUMES, bytes)?;
        }
        Ok(())
    }

    /// Bytes of the dynamic host volumes under a quota in a node pool or in all, without the one with the id `except`.
    pub fn host_volume_bytes(&self, quota: &str, pool: Option<&str>, except: &str) -> u64 {
        let volumes = self.dynamic_volumes().filter(|(node, volume)| {
            volume.id != except
                && pool.is_none_or(|pool| pool == node.node_pool)
                && self.quota_of(&volume.namespace).is_some_and(|found| found.name == quota)
        });
        volumes.map(|(_, volume)| volume.charged_bytes()).fold(0, u64::saturating_add)
    }

    /// MiB of storage under a quota in a node pool or in all, by dimension. Variables are in no pool.
    pub fn quota_storage(&self, quota: &str, pool: Option<&str>) -> [(String, i64); 2] {
        let variables = if pool.is_none() { self.variable_bytes(quota) } else { 0 };
        [(VARIABLES, variables), (HOST_VOLUMES, self.host_volume_bytes(quota, pool, ""))]
            .map(|(dimension, bytes)| (dimension.to_owned(), mebibytes(bytes)))
    }

    /// Updates the usage after an allocation was written or removed.
    pub(super) fn charge_quota(&mut self, old: Option<&Allocation>, new: Option<&Allocation>) {
        let namespace = old.or(new).and_then(|alloc| self.cluster.namespaces.get(&alloc.namespace));
        let quota = namespace.map(|namespace| &namespace.quota).filter(|quota| !quota.is_empty());
        if let Some(usage) = quota.and_then(|quota| self.cluster.quota_usage.get_mut(quota)) {
            let usage = Arc::make_mut(usage);
            old.into_iter().for_each(|old| usage.remove(old));
            new.into_iter().for_each(|new| usage.add(new));
        }
    }

    /// Counts a quota's usage from its allocations.
    pub(crate) fn count_quota(&self, quota: &str) -> Usage {
        let mut usage = Usage::default();
        for alloc in self.namespaces_of_quota(quota).flat_map(|name| self.allocs.of_namespace(name)) {
            usage.add(alloc);
        }
        usage
    }

    /// Rebuilds a quota's usage after it was loaded, created or deleted, or a namespace joined or left it.
    pub(crate) fn recount_quota(&mut self, quota: &str) {
        match self.quota(quota).map(|_| self.count_quota(quota)) {
            Some(usage) => self.cluster.quota_usage.insert(quota.to_owned(), Arc::new(usage)),
            None => self.cluster.quota_usage.remove(quota),
        };
    }
}

//! Queries of namespaces, node pools, Sentinel policies, other regions, configurations and variables.

use std::sync::Arc;

use model::id::DEFAULT_NAMESPACE;
use model::region::Region;
use model::sentinel::SentinelPolicy;
use model::{AutopilotConfiguration, Namespace, NodePool, SchedulerConfiguration, Variable};

use super::State;
use crate::table::variables;

impl State {
    pub fn namespace(&self, name: &str) -> Option<&Arc<Namespace>> {
        self.cluster.namespaces.get(name)
    }

    /// True if jobs can be registered in the namespace. The default one counts even before a leader has created it.
    pub fn has_namespace(&self, name: &str) -> bool {
        name == DEFAULT_NAMESPACE || self.namespace(name).is_some()
    }

    /// Namespaces with this prefix, by name.
    pub fn namespaces<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Arc<Namespace>> {
        self.cluster.namespaces.starting_with(prefix)
    }

    pub fn node_pool(&self, name: &str) -> Option<&Arc<NodePool>> {
        self.cluster.pools.get(name)
    }

    /// True for pools that jobs can be registered in.
    pub fn has_node_pool(&self, name: &str) -> bool {
        NodePool::is_built_in(name) || self.node_pool(name).is_some()
    }

    /// Node pools with this prefix, by name.
    pub fn node_pools<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Arc<NodePool>> {
        self.cluster.pools.starting_with(prefix)
    }

    pub fn sentinel_policy(&self, name: &str) -> Option<&Arc<SentinelPolicy>> {
        self.cluster.sentinel_policies.get(name)
    }

    /// Sentinel policies with this prefix, by name. Their writes advance [`crate::Table::Configurations`].
    pub fn sentinel_policies<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Arc<SentinelPolicy>> {
        self.cluster.sentinel_policies.starting_with(prefix)
    }

    pub fn region(&self, name: &str) -> Option<&Arc<Region>> {
        self.cluster.regions.get(name)
    }

    /// The other regions that this one remembers, by name.
    pub fn regions(&self) -> impl Iterator<Item = &Arc<Region>> {
        self.cluster.regions.starting_with("")
    }

    /// True if this region has begun to copy the shared objects of the cluster with this id.
    pub fn follows(&self, cluster_id: &str) -> bool {
        self.cluster.followed.as_ref().is_some_and(|followed| **followed == cluster_id)
    }

    /// True if the nodes use the Consul beside them, although no configuration names it.
    pub fn has_taken_consul(&self) -> bool {
        self.cluster.has_taken_consul
    }

    pub fn scheduler_configuration(&self) -> Arc<SchedulerConfiguration> {
        let config = self.cluster.scheduler.clone();
        config.unwrap_or_else(|| Arc::new(SchedulerConfiguration::initial()))
    }

    pub fn autopilot_configuration(&self) -> Arc<AutopilotConfiguration> {
        let config = self.cluster.autopilot.clone();
        config.unwrap_or_else(|| Arc::new(AutopilotConfiguration::initial()))
    }

    pub fn variable(&self, namespace: &str, path: &str) -> Option<&Arc<Variable>> {
        self.variables.get(namespace, path)
    }

    /// Variables with this path prefix, sorted by namespace and path. A namespace of `None` selects all.
    pub fn variables_with_prefix<'a>(
        &'a self,
        namespace: Option<&str>,
        prefix: &'a str,
    ) -> Vec<&'a Arc<Variable>> {
        match namespace {
            Some(namespace) => self.variables.starting_with(&variables::name(namespace, prefix)).collect(),
            None => {
                let all = self.variables.starting_with("");
                all.filter(|variable| variable.path.starts_with(prefix)).collect()
            }
        }
    }

    /// Tokens, policies and the other objects of access control.
    pub fn acl(&self) -> &crate::table::acl::Acl {
        &self.acl
    }

    /// The root keys that variables or other secrets are encrypted with. An id may be repeated.
    pub(crate) fn root_keys_in_use(&self) -> impl Iterator<Item = &String> {
        let of_variables = self.variables.starting_with("").map(|variable| &variable.key_id);
        of_variables
            .chain(self.acl.secrets().map(|(.., secret)| &secret.key_id))
            .chain(self.mesh_authority().map(|authority| &authority.secret.key_id))
            .chain(self.cluster_ca().into_iter().flat_map(|ca| &ca.roots).map(|root| &root.secret.key_id))
    }

    pub fn locked_variables(&self) -> impl Iterator<Item = &Arc<Variable>> {
        self.variables.locked()
    }
}

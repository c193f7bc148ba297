//! Types of the node pools API.

use std::collections::BTreeMap;

use model::codec::encode;
use model::node_pool::IDENTITY_TTL_NS;

use crate::namespaces::hash;
use crate::shape::shape;
use crate::time::TextOrNs;

shape! {
    /// A set of nodes that jobs ask for by name. The pools `default` and `all` are built in.
    NodePool {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: Option<String>,
        /// Metadata for operators.
        "Meta" meta: Option<BTreeMap<String, String>>,
        "ModifyIndex" modify_index: u64,
        /// The name of the pool.
        "Name" name: String,
        /// How long the identities of its nodes are valid.
        "NodeIdentityTTL" node_identity_ttl: TextOrNs,
        /// Not supported. A pool that sets it is refused.
        "SchedulerConfiguration" scheduler_configuration: Option<PoolScheduler>,
    }
    /// Scheduler settings for one pool. Drover refuses them.
    PoolScheduler as "NodePoolScheduler" like crate::operator::SchedulerConfiguration {
        "MemoryOversubscriptionEnabled" memory_oversubscription: Option<bool>,
        "SchedulerAlgorithm" algorithm: String,
    }
}

impl From<&model::NodePool> for NodePool {
    fn from(pool: &model::NodePool) -> Self {
        let plain = model::NodePool { create_index: 0, modify_index: 0, ..pool.clone() };
        // In Nomad, built-in pools have no hash.
        let written = !model::NodePool::is_built_in(&pool.name);
        NodePool {
            name: pool.name.clone(),
            description: pool.description.clone(),
            meta: (!pool.meta.is_empty()).then(|| pool.meta.clone()),
            node_identity_ttl: TextOrNs(pool.node_identity_ttl_ns),
            hash: written.then(|| hash(&encode(&plain))),
            create_index: pool.create_index,
            modify_index: pool.modify_index,
            ..NodePool::default()
        }
    }
}

impl From<NodePool> for model::NodePool {
    fn from(pool: NodePool) -> Self {
        let ttl = pool.node_identity_ttl.0;
        model::NodePool {
            name: pool.name,
            description: pool.description,
            meta: pool.meta.unwrap_or_default(),
            node_identity_ttl_ns: if ttl == 0 { IDENTITY_TTL_NS } else { ttl },
            ..model::NodePool::default()
        }
    }
}

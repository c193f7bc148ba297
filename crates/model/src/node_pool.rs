//! A node pool: a set of nodes that jobs can target.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::name_rules::{check_description, check_name};
use crate::operator::SchedulerAlgorithm;

/// The pool that every node is in.
pub const ALL: &str = "all";
/// The pool of nodes and jobs that specify none.
pub const DEFAULT: &str = "default";
/// The default lifetime of a node identity.
pub const IDENTITY_TTL_NS: i64 = 86_400_000_000_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct NodePool {
    pub name: String,
    pub description: String,
    pub meta: BTreeMap<String, String>,
    pub node_identity_ttl_ns: i64,
    pub scheduler: Option<PoolScheduler>,
    pub create_index: u64,
    pub modify_index: u64,
}

/// A pool's overrides of the scheduler configuration. `None` inherits the cluster's setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct PoolScheduler {
    pub algorithm: Option<SchedulerAlgorithm>,
    /// Tasks may use more memory than they reserve.
    pub memory_oversubscription: Option<bool>,
}

impl NodePool {
    /// The pools that every cluster has.
    pub fn built_in() -> [Self; 2] {
        let pool = |name: &str, description: &str| NodePool {
            description: description.to_owned(),
            ..NodePool::of_nodes(name)
        };
        [pool(ALL, "Node pool with all nodes in the cluster."), pool(DEFAULT, "Default node pool.")]
    }

    /// A pool that is created implicitly when its first node registers.
    pub fn of_nodes(name: &str) -> Self {
        NodePool { name: name.to_owned(), node_identity_ttl_ns: IDENTITY_TTL_NS, ..NodePool::default() }
    }

    /// True for pools that cannot be changed or deleted.
    pub fn is_built_in(name: &str) -> bool {
        name == ALL || name == DEFAULT
    }

    /// The pool's validation errors.
    pub fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        if check_name(&self.name, true).is_err() {
            faults.push(format!("invalid name \"{}\", must match regex ^[a-zA-Z0-9-_]{{1,128}}$", self.name));
        }
        if let Err(fault) = check_description(&self.description) {
            faults.push(fault.to_string());
        }
        faults
    }
}

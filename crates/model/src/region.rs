//! Another region of the federation, as this one remembers it. See `docs/internals/regions.md`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The most other regions that a cluster knows, and that a job or a quota names.
pub const REGIONS_MAX: usize = 64;
/// The most servers that are remembered of one region.
pub const SERVERS_MAX: usize = 32;

/// A region. Only its own servers say what is in here, except for `departed`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Region {
    pub name: String,
    pub cluster_id: String,
    /// The region whose shared objects this one copies; empty if it copies none.
    pub follows: String,
    /// The members of its raft cluster.
    pub servers: Vec<RegionServer>,
    /// The failed servers that an operator has forced out, by name.
    pub departed: BTreeMap<String, Departure>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RegionServer {
    /// Its raft id.
    pub id: u64,
    pub name: String,
    pub datacenter: String,
    /// `ip:port` of its gRPC service.
    pub rpc_addr: String,
    /// 0 if it is not known.
    pub serf_port: u16,
}

/// How a server was forced out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Departure {
    /// It is listed as `left`.
    Left,
    /// It is not listed.
    Pruned,
}

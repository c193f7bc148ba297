//! The tables and their secondary indexes. All writes go through `put` methods, which update every index.

pub mod acl;
pub mod allocs;
pub(crate) mod by_creation;
pub mod capacity;
pub(crate) mod cluster;
pub(crate) mod csi;
pub mod job_links;
pub mod jobs;
pub mod named;
pub mod nodes;
pub mod root_keys;
pub(crate) mod services;
pub(crate) mod variables;

/// The tables that a blocking query can wait on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(usize)]
pub enum Table {
    /// Jobs and their versions.
    Jobs,
    JobSummaries,
    Evals,
    Allocs,
    Deployments,
    Nodes,
    RootKeys,
    /// Namespaces and their quotas.
    Namespaces,
    NodePools,
    /// The configurations of the whole cluster, its Sentinel policies, and its CA, members and join tokens.
    Configurations,
    Variables,
    Services,
    /// All objects of access control.
    Acl,
    /// CSI volumes with their claims and attachments, and the plugins that nodes report.
    Volumes,
    /// This has no rows. Its index rises when an allocation or the evaluation that placed one is removed, so that a
    /// query for a few allocations need not wake for every change of the others.
    AllocRemovals,
    /// What needs attention.
    Conditions,
    /// Intentions, and the authority of the service mesh.
    Mesh,
}

impl Table {
    /// Every table, in the order of its number.
    pub const ALL: [Table; 17] = [
        Table::Jobs,
        Table::JobSummaries,
        Table::Evals,
        Table::Allocs,
        Table::Deployments,
        Table::Nodes,
        Table::RootKeys,
        Table::Namespaces,
        Table::NodePools,
        Table::Configurations,
        Table::Variables,
        Table::Services,
        Table::Acl,
        Table::Volumes,
        Table::AllocRemovals,
        Table::Conditions,
        Table::Mesh,
    ];

    /// The table's position in per-table arrays.
    pub fn number(self) -> usize {
        self as usize
    }
}

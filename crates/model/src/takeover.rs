//! After a restore, the servers take over what the nodes run. See `docs/internals/restore.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sorting::SliceOrder;

use crate::codec::encode;
use crate::csi::VolumeKey;
use crate::node::volume::VolumeCapability;
use crate::{AllocId, AllocUpdate, Allocation, Job, JobKey, NodeId};

/// How far the servers have come since the last restore.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Takeover {
    /// When the backup was restored, ns since 1970.
    pub began_ns: i64,
    /// The index of the backup.
    pub saved_index: u64,
    /// The jobs that still waited for a late node when the backup was saved, each with the index of the backup that had
    /// been restored then. The node may know versions from between the two backups.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier_indexes: BTreeMap<JobKey, u64>,
    /// The servers wait for the nodes' inventories, and place or stop nothing unasked.
    pub awaits_nodes: bool,
    /// The CSI plugins that have yet to say where their volumes are attached.
    pub unasked_plugins: BTreeSet<String>,
    /// How many allocations of the backup's jobs were running without its knowledge.
    pub taken_over: u64,
    /// How many running allocations had to be stopped.
    pub stopped: u64,
    /// The first [`Takeover::LISTED_MAX`] of those.
    pub stopped_list: Vec<Stopped>,
    /// The first [`Takeover::LISTED_MAX`] mounts of volumes that the backup lacks, until those are registered again.
    pub unregistered_mounts: Vec<(NodeId, Mounted)>,
    /// The servers are new, so they do not know which nodes have joined since the backup.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_lack_nodes: bool,
    /// [`Takeover::STRANGERS_NS`] has passed, so no further node will say which volumes it has.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_met_all_nodes: bool,
    /// The jobs that an operator has allowed to get new volumes of their own.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub undoubted_jobs: BTreeSet<JobKey>,
    /// During the wait: the jobs with data that an operator has run.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub decided_jobs: BTreeSet<JobKey>,
    /// After the wait: the jobs whose groups with data get no new allocation, because a late node may know a newer version.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub waiting_jobs: BTreeSet<JobKey>,
    /// While jobs wait: the nodes that have not reported, with their pools. One that is purged or collected stays here.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub late_nodes: BTreeMap<NodeId, String>,
}

impl Takeover {
    pub const LISTED_MAX: usize = 1_000;
    /// A client agent without a session tries again within this time, ns.
    pub const RECONNECT_NS: i64 = 6_000_000_000;
    /// For how long a node that the backup lacks is asked for an inventory, ns. The servers cannot check one.
    pub const STRANGERS_NS: i64 = 3_600_000_000_000;
}

/// An allocation that ran, and that the restored state has no place for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Stopped {
    pub id: AllocId,
    pub name: String,
    pub namespace: String,
    pub job_id: String,
    pub node_name: String,
}

/// One part of the list of all that a node has. A part can be applied twice.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Inventory {
    /// Set in the first part, which has `ids`.
    pub is_first: bool,
    /// The allocations of all parts.
    pub ids: BTreeSet<AllocId>,
    /// The versions that this part's allocations have.
    pub jobs: Vec<Job>,
    pub allocs: Vec<Found>,
    pub mounts: Vec<Mounted>,
    pub is_last: bool,
}

/// An allocation that a node has.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Found {
    /// As the servers last sent it.
    pub alloc: Allocation,
    /// The agent's newest report, if it has made one.
    pub report: Option<AllocUpdate>,
}

/// A CSI volume that a node has mounted, and what the node knows of its attachment.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Mounted {
    pub volume: VolumeKey,
    pub external_id: String,
    /// The attachment's `create_index`.
    pub attachment: u64,
    pub capability: VolumeCapability,
    pub attached_read_only: bool,
    /// The allocations that have it mounted.
    pub holders: BTreeSet<AllocId>,
}

impl Found {
    /// True unless it has ended or was told to stop.
    pub fn goes_on(&self) -> bool {
        !self.alloc.terminal() && self.report.as_ref().is_none_or(|report| !report.client_status.terminal())
    }
}

impl Inventory {
    /// Cuts a node's list into parts of about `part_bytes`. What has ended comes first, so that its room is free for
    /// the rest.
    pub fn parts(mut allocs: Vec<Found>, mounts: Vec<Mounted>, part_bytes: usize) -> Vec<Inventory> {
        allocs.order_by_key(|found| (found.goes_on(), found.alloc.job.job_modify_index));
        let (mut parts, mut bytes) = (Vec::new(), 0);
        let mut part = Inventory { is_first: true, ..Inventory::default() };
        part.ids.extend(allocs.iter().map(|found| found.alloc.id));
        for found in allocs {
            // What begins a new part does not count there, or a large job would travel again with each allocation.
            let job_bytes =
                if part.job_of(&found.alloc).is_none() { encode(&*found.alloc.job).len() } else { 0 };
            bytes += job_bytes + encode(&found).len();
            if bytes > part_bytes && !part.allocs.is_empty() {
                parts.push(std::mem::take(&mut part));
                bytes = 0;
            }
            if part.job_of(&found.alloc).is_none() {
                part.jobs.push(Arc::unwrap_or_clone(found.alloc.job.clone()));
            }
            part.allocs.push(found);
        }
        parts.push(Inventory { mounts, is_last: true, ..part });
        parts
    }

    /// The version that an allocation of this part has.
    pub fn job_of(&self, alloc: &Allocation) -> Option<&Job> {
        let is_its =
            |job: &&Job| alloc.is_of(job) && (&job.namespace, &job.id) == (&alloc.namespace, &alloc.job_id);
        self.jobs.iter().rfind(is_its)
    }
}

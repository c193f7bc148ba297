//! Rows of the store and what a restart reads back. Kinds and field names are frozen once shipped.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::codec::decode;
use model::{AllocId, AllocUpdate, Allocation, DeploymentId, Job};
use serde::{Deserialize, Serialize};

use super::StoreError;
use super::medium::Rows;
use crate::node::live::DynamicMeta;
use crate::node::store::task_row::TaskRow;

/// Kinds of rows, by their prefix byte.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Meta = b'm' as isize,
    Job = b'j' as isize,
    Alloc = b'a' as isize,
    Task = b't' as isize,
    Acknowledged = b'k' as isize,
}

impl Kind {
    pub(super) fn of_byte(byte: u8) -> Option<Self> {
        [Kind::Meta, Kind::Job, Kind::Alloc, Kind::Task, Kind::Acknowledged]
            .into_iter()
            .find(|kind| *kind as u8 == byte)
    }

    pub(super) fn key(self, rest: &[u8]) -> Vec<u8> {
        let mut key = vec![self as u8];
        key.extend_from_slice(rest);
        key
    }
}

/// Names one version of a job.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct JobId {
    pub(crate) namespace: String,
    pub(crate) job_id: String,
    pub(crate) create_index: u64,
    pub(crate) version: u64,
}

impl JobId {
    /// The version that an allocation was placed for.
    pub(crate) fn of_alloc(alloc: &Allocation) -> Self {
        JobId {
            namespace: alloc.namespace.clone(),
            job_id: alloc.job_id.clone(),
            create_index: alloc.job_create_index,
            version: alloc.job_version,
        }
    }

    pub(crate) fn of_job(job: &Job) -> Self {
        JobId {
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            create_index: job.create_index,
            version: job.version,
        }
    }
}

/// An allocation with its node-local state.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct AllocRow {
    /// The allocation as the servers sent it, without its job, and with the files that this agent has found.
    pub(crate) alloc: Allocation,
    pub(crate) health: HealthRow,
    /// The servers no longer list the allocation; it is deleted once its tasks have ended.
    pub(crate) forget: bool,
    /// The directory has been garbage-collected.
    pub(crate) collected: bool,
    /// Arrival on this node, ns since 1970.
    pub(crate) began_ns: i64,
    /// `max_run_duration` has been exceeded.
    pub(crate) overtime: bool,
    pub(crate) rolling: RollingRow,
    /// The [life of the store](super::Store::life) in which a server has last spoken about the allocation.
    pub(crate) confirmed_in: String,
    /// Its end may have been reported, although the store has lost that. Not even a poststop task starts any more.
    pub(crate) may_have_ended: bool,
    /// The allocations that it replaces, newest first, back to one that has started or is on another node. Empty in
    /// rows of earlier releases.
    pub(crate) line: Vec<AllocId>,
    pub(crate) withdrawn: WithdrawalRow,
    /// The files that its disk had before its start may be a predecessor's data.
    pub(crate) inherits_files: bool,
}

/// Since when services are out of the catalogue, as far as a `shutdown_delay` counts from then. Times are ns since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct WithdrawalRow {
    pub(crate) group_ns: Option<i64>,
    /// For each task that is about to end, its generation and the time.
    pub(crate) tasks: BTreeMap<String, (u64, i64)>,
}

/// An allocation's part in rolling restarts. `alloc/turn.rs` has its transitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct RollingRow {
    /// Grows with each request for a turn; 0 before the first.
    pub(crate) wanted: u64,
    /// The request that the last turn has answered, and its verdict.
    pub(crate) judged: u64,
    pub(crate) healthy: bool,
    /// The sums of the tasks' counts that `wanted` accounts for.
    pub(crate) changes: u64,
    pub(crate) changed_starts: u64,
    pub(crate) turn: Option<Turn>,
}

/// A turn that is under way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct Turn {
    /// The request that it answers.
    pub(crate) wanted: u64,
    /// The tasks to restart, each with the generation that has to end.
    pub(crate) restarts: BTreeMap<String, u64>,
    /// The sum of the tasks' crashes when it began.
    pub(crate) crashes: u64,
}

/// An allocation's health in one deployment, or outside of any.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(crate) struct HealthRow {
    pub(crate) deployment_id: DeploymentId,
    /// When this version of the allocation began here, ns since 1970.
    pub(crate) since_ns: i64,
    /// `None` while undecided.
    pub(crate) healthy: Option<bool>,
    /// Time of the decision, ns since 1970.
    pub(crate) decided_at_ns: i64,
    /// A task restarted after a healthy verdict, which was therefore withdrawn.
    pub(crate) judged_again: bool,
}

/// The contents of the store at startup.
#[derive(Debug, Default)]
pub(crate) struct Restored {
    pub(crate) cluster_id: String,
    pub(crate) last_index: u64,
    pub(crate) dynamic_meta: DynamicMeta,
    pub(crate) jobs: BTreeMap<JobId, Arc<Job>>,
    pub(crate) allocs: BTreeMap<AllocId, RestoredAlloc>,
}

/// The stored state of one allocation. Without `row` it is an incomplete leftover.
#[derive(Debug, Default)]
pub(crate) struct RestoredAlloc {
    pub(crate) row: Option<AllocRow>,
    pub(crate) tasks: BTreeMap<String, TaskRow>,
    pub(crate) acknowledged: Option<AllocUpdate>,
}

impl Restored {
    /// Decodes the rows.
    pub(crate) fn of(rows: &Rows) -> Result<Restored, StoreError> {
        let mut restored = Restored::default();
        for (key, value) in rows {
            let (&kind, rest) = key.split_first().ok_or(StoreError::Key)?;
            let alloc_id = || {
                rest.get(..16)
                    .and_then(|id| uuid::Uuid::from_slice(id).ok())
                    .map(AllocId)
                    .ok_or(StoreError::Key)
            };
            match Kind::of_byte(kind).ok_or(StoreError::Key)? {
                Kind::Meta if rest == b"cluster_id" => {
                    restored.cluster_id = std::str::from_utf8(value).map_err(|_| StoreError::Key)?.to_owned();
                }
                Kind::Meta if rest == b"last_index" => {
                    restored.last_index =
                        u64::from_be_bytes((**value).try_into().map_err(|_| StoreError::Key)?);
                }
                Kind::Meta if rest == b"dynamic_meta" => restored.dynamic_meta = decode(value)?,
                Kind::Meta if rest == b"clock_correction" => {}
                Kind::Meta => return Err(StoreError::Key),
                Kind::Job => drop(restored.jobs.insert(decode(rest)?, Arc::new(decode(value)?))),
                Kind::Alloc => {
                    let entry = restored.allocs.entry(alloc_id()?).or_insert_with(RestoredAlloc::default);
                    entry.row = Some(decode(value)?);
                }
                Kind::Task => {
                    let name =
                        std::str::from_utf8(&rest[16.min(rest.len())..]).map_err(|_| StoreError::Key)?;
                    let entry = restored.allocs.entry(alloc_id()?).or_insert_with(RestoredAlloc::default);
                    entry.tasks.insert(name.to_owned(), decode(value)?);
                }
                Kind::Acknowledged => {
                    let entry = restored.allocs.entry(alloc_id()?).or_insert_with(RestoredAlloc::default);
                    entry.acknowledged = Some(decode(value)?);
                }
            }
        }
        Ok(restored)
    }
}

//! Records every allocation that the agents have seen, with its times and status.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use model::{AllocId, NodeId};
use parking_lot::{Mutex, MutexGuard};

/// Totals over all agents.
#[derive(Debug, Default)]
pub struct Counters {
    /// Sessions that a server accepted.
    pub sessions: AtomicU64,
    /// Desired sets that were applied.
    pub sets: AtomicU64,
    /// Sets that were older than the last one.
    pub old_sets: AtomicU64,
    /// Status updates that a server acknowledged.
    pub acknowledged: AtomicU64,
    /// Allocations that were started.
    pub started: AtomicU64,
}

impl Counters {
    pub(super) fn count(counter: &AtomicU64, more: usize) {
        counter.fetch_add(more as u64, Ordering::Relaxed);
    }
}

/// One allocation, as its agent knows it.
#[derive(Debug, Clone)]
pub struct ObservedAlloc {
    /// `job.group[index]`.
    pub name: String,
    pub node: NodeId,
    /// When the node first learned of the allocation.
    pub seen: Instant,
    /// When it started, if it did.
    pub started: Option<Instant>,
    pub running: bool,
}

/// The observations of all agents of a swarm.
#[derive(Debug, Default)]
pub struct Observations {
    pub counters: Counters,
    allocs: Mutex<HashMap<AllocId, ObservedAlloc>>,
}

impl Observations {
    fn allocs(&self) -> MutexGuard<'_, HashMap<AllocId, ObservedAlloc>> {
        self.allocs.lock()
    }

    /// Records that a node learned of an allocation. Only the first time counts.
    pub(super) fn seen(&self, id: AllocId, name: &str, node: NodeId) {
        let fresh = || ObservedAlloc {
            name: name.to_owned(),
            node,
            seen: Instant::now(),
            started: None,
            running: false,
        };
        self.allocs().entry(id).or_insert_with(fresh);
    }

    pub(super) fn runs(&self, id: AllocId, running: bool) {
        if let Some(sighting) = self.allocs().get_mut(&id) {
            if running && sighting.started.is_none() {
                sighting.started = Some(Instant::now());
                Counters::count(&self.counters.started, 1);
            }
            sighting.running = running;
        }
    }

    /// A copy of all records, meant for use after a run.
    pub fn observed_allocs(&self) -> BTreeMap<AllocId, ObservedAlloc> {
        self.allocs().iter().map(|(id, sighting)| (*id, sighting.clone())).collect()
    }

    /// How many allocations were ever seen.
    pub fn count(&self) -> usize {
        self.allocs().len()
    }

    /// How many allocations run on these nodes.
    pub fn running_on(&self, nodes: &BTreeSet<NodeId>) -> usize {
        self.allocs().values().filter(|sighting| sighting.running && nodes.contains(&sighting.node)).count()
    }

    /// The running allocations by name.
    pub fn copies(&self) -> BTreeMap<String, Vec<(AllocId, NodeId)>> {
        let mut copies: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for (id, sighting) in self.allocs().iter().filter(|(_, sighting)| sighting.running) {
            copies.entry(sighting.name.clone()).or_default().push((*id, sighting.node));
        }
        copies.values_mut().for_each(|allocs| allocs.sort_unstable());
        copies
    }
}

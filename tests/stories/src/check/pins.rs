//! ProtectedStays for data: a protected allocation's replacements run on the machine whose host volume it has written.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::alloc_name;
use model::{AllocId, Allocation, Plan};
use state::State;

use super::protected::PROMISE;
use super::{Checker, describe, is_canary, is_wanted, runs};
use crate::job::is_pinned;

#[derive(Clone, Default)]
pub(super) struct Ledger {
    /// By name, the allocation that has written last.
    writers: BTreeMap<String, Arc<Allocation>>,
    /// The allocations that an operator has allowed to leave their data.
    released: BTreeSet<AllocId>,
}

impl Ledger {
    /// After a restore, the servers can know only what the backup or a node says.
    pub(super) fn after_restore(self) -> Ledger {
        Ledger { writers: BTreeMap::new(), ..self }
    }
}

impl Checker {
    pub(crate) fn asked_to_release(&mut self, job: &str) {
        self.pins
            .released
            .extend(self.allocs.values().filter(|alloc| alloc.job_id == job).map(|alloc| alloc.id));
    }

    pub(super) fn note_writers(&mut self, state: &State) {
        let pinned =
            || state.allocs().filter(|alloc| is_pinned(&alloc.job.task_groups[0]) && is_wanted(alloc));
        for alloc in pinned().filter(|_| !state.awaits_nodes()) {
            // Two of one name come from a release or a restore, and either may stay.
            if pinned().any(|other| other.name == alloc.name && other.node_id != alloc.node_id) {
                self.pins.writers.remove(&alloc.name);
            } else if runs(state, alloc) && !is_canary(alloc) {
                self.pins.writers.insert(alloc.name.clone(), alloc.clone());
            }
        }
    }

    pub(super) fn note_forced_drain(&mut self, node: &model::Node) {
        if node.drain.as_ref().is_some_and(|drain| drain.deadline_ns < 0) {
            let drained = self.allocs.values().filter(|alloc| alloc.node_id == node.id);
            self.pins.released.extend(drained.map(|alloc| alloc.id));
        }
    }

    pub(super) fn replacements_find_their_data(&mut self, state: &State, plan: &Plan) {
        for placement in &plan.placements {
            // After a lower count, a replacement can have another name than its predecessor.
            let own_name = alloc_name(plan.job.id(), &placement.task_group, placement.index);
            let name = state.alloc(placement.previous).map_or(&own_name, |previous| &previous.name);
            let Some(writer) = self.pins.writers.get(name) else { continue };
            // A reinstalled machine is another node with the same name and disk.
            if state.node(placement.node_id).is_some_and(|node| node.name != writer.node_name)
                && writer.job_create_index == plan.job_create_index
                && !self.pins.released.contains(&writer.id)
            {
                self.broken(PROMISE, "a protected allocation leaves its data", describe(writer));
            }
        }
    }
}

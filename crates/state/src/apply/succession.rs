//! Withholds a new allocation from its node until the others of its name have ended, so that a name has one process.
//!
//! The servers do this, not the client agents, because only they know the allocations of other nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::AllocId;
use model::injected_faults::{self, Bug};
use model::{Allocation, Plan};
use sorting::Inserted;

use super::Tx;
use crate::Rule;

/// The allocations of a job that were told to stop and may still run, by name.
#[derive(Default)]
pub(super) struct Stopping(BTreeMap<String, Vec<Arc<Allocation>>>);

impl Tx<'_> {
    /// Call this after the plan's stops are applied.
    pub(super) fn stopping(&self, plan: &Plan) -> Stopping {
        let mut stopping = Stopping::default();
        if !plan.placements.is_empty() && self.has_rule(Rule::OneProcessForEachName) {
            for alloc in self.state.allocs.stopping_of(&plan.job) {
                stopping.0.entry(alloc.name.clone()).or_default().push(alloc.clone());
            }
        }
        stopping
    }

    /// Fills in whom a new allocation has to wait for.
    pub(super) fn withhold(&self, alloc: &mut Allocation, stopping: &Stopping) {
        if stopping.0.is_empty() || injected_faults::is_active(Bug::SuccessorStartsAtOnce) {
            return;
        }
        let everywhere = alloc.job.kind.runs_on_every_node();
        let renamed =
            self.state.alloc(alloc.previous_allocation).filter(|previous| previous.name != alloc.name);
        let renamed = renamed.filter(|alloc| alloc.is_stopping());
        let before = stopping.0.get(&alloc.name).into_iter().flatten().chain(renamed);
        // A canary has run beside the others of its name, so one that cannot be reached must not hold them up.
        let before = before.filter(|earlier| !earlier.is_canary() || earlier.id == alloc.previous_allocation);
        // The agent itself waits for a direct predecessor on its node, which is quicker.
        let awaited = before.filter(|earlier| match earlier.node_id == alloc.node_id {
            true => earlier.id != alloc.previous_allocation,
            false => !everywhere,
        });
        alloc.awaits = awaited.map(|earlier| earlier.id).collect();
        if let Some(first) = alloc.awaits.first() {
            alloc.client_description = format!("Waiting for allocation {} to end", first.short()).into();
        }
    }

    /// Lets the nodes know of the allocations whose last predecessor has ended in this command.
    pub(super) fn release_withheld(&mut self) {
        let freed = std::mem::take(&mut self.freed);
        let waiting: BTreeSet<_> =
            freed.into_iter().flat_map(|id| self.state.allocs.waiting_for(id)).inserted();
        let ended = |id: &AllocId| self.state.alloc(*id).is_none_or(|before| !before.occupies());
        let may_have_begun = |alloc: &Allocation| {
            alloc.create_index < self.state.restored_index
                && self.state.node(alloc.node_id).is_some_and(|node| node.owes_inventory)
                && self.has_rule(Rule::InventoriesComeFirst)
        };
        let free = waiting
            .into_iter()
            .filter_map(|id| self.state.alloc(id))
            .filter(|alloc| alloc.is_withheld() && alloc.awaits.iter().all(ended) && !may_have_begun(alloc));
        for alloc in free.cloned().collect::<Vec<_>>() {
            let (awaits, client_description) = Default::default();
            self.put_alloc(
                Allocation { awaits, client_description, modify_time_ns: self.now_ns, ..(*alloc).clone() },
                true,
            );
        }
    }
}

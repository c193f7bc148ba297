//! Withholds a new allocation from its node until the others of its name have ended, so that a name has one process.
//! It also awaits the allocation of another group whose data it takes over.
//!
//! The servers do this, not the client agents, because only they know the allocations of other nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::AllocId;
use model::injected_faults::{self, Bug};
use model::{Allocation, Job, Plan};
use sorting::Inserted;

use super::Tx;
use crate::Rule;

/// The allocations of a job that a new one may have to await.
#[derive(Default)]
pub(super) struct Forerunners {
    /// Those that were told to stop and may still run, by name.
    stopping: BTreeMap<String, Vec<Arc<Allocation>>>,
    /// The writers of data that other nodes can reach, by the name of the data.
    writers: BTreeMap<String, Vec<Arc<Allocation>>>,
}

impl Forerunners {
    /// The agent itself waits for the writers on its node.
    fn former_writers_for(&self, alloc: &Allocation) -> BTreeSet<AllocId> {
        if self.writers.is_empty() {
            return BTreeSet::new();
        }
        let names = alloc.data_in(alloc.group());
        let writers = names.iter().filter_map(|name| self.writers.get(name)).flatten();
        writers
            .filter(|writer| writer.node_id != alloc.node_id && alloc.data_taken_from(writer).is_some())
            .map(|writer| writer.id)
            .inserted()
    }
}

fn set_awaited(alloc: &mut Allocation, awaited: Vec<AllocId>) {
    let description = awaited.first().map(|first| format!("Waiting for allocation {} to end", first.short()));
    alloc.client_description = description.unwrap_or_default().into();
    alloc.awaits = awaited.into();
}

impl Tx<'_> {
    /// Call this after the plan's stops are applied.
    pub(super) fn forerunners(&self, plan: &Plan, job: &Job) -> Forerunners {
        let mut found = Forerunners::default();
        if plan.placements.is_empty() || !self.has_rule(Rule::OneProcessForEachName) {
            return found;
        }
        for alloc in self.state.allocs.stopping_of(&plan.job) {
            found.stopping.entry(alloc.name.clone()).or_default().push(alloc.clone());
        }
        let mut data = job.task_groups.iter().flat_map(|group| group.exclusive_data());
        if self.has_rule(Rule::DataPassesInTurn) && data.any(|data| data.travels()) {
            for alloc in self.state.allocs_of_job(&plan.job).filter(|alloc| alloc.occupies()) {
                for name in alloc.own_travelling_data() {
                    found.writers.entry(name).or_default().push(alloc.clone());
                }
            }
        }
        found
    }

    /// Fills in whom a new allocation has to wait for.
    pub(super) fn withhold(&self, alloc: &mut Allocation, forerunners: &Forerunners) {
        let Forerunners { stopping, writers } = forerunners;
        if stopping.is_empty() && writers.is_empty() || injected_faults::is_active(Bug::SuccessorStartsAtOnce)
        {
            return;
        }
        let everywhere = alloc.job.kind.runs_on_every_node();
        let renamed =
            self.state.alloc(alloc.previous_allocation).filter(|previous| previous.name != alloc.name);
        let renamed = renamed.filter(|alloc| alloc.is_stopping());
        let before = stopping.get(&alloc.name).into_iter().flatten().chain(renamed);
        // A canary has run beside the others of its name, so one that cannot be reached must not hold them up.
        let before = before.filter(|earlier| !earlier.is_canary() || earlier.id == alloc.previous_allocation);
        // The agent itself waits for a direct predecessor on its node, which is quicker.
        let awaited = before.filter(|earlier| match earlier.node_id == alloc.node_id {
            true => earlier.id != alloc.previous_allocation,
            false => !everywhere,
        });
        let awaited =
            awaited.map(|earlier| earlier.id).chain(forerunners.former_writers_for(alloc)).collect();
        set_awaited(alloc, awaited);
    }

    /// Call this when a withheld allocation gets another version, which may let its group share the data.
    pub(super) fn reconsider_former_writers(&self, alloc: &mut Allocation) {
        let shares_now = |earlier: &Arc<Allocation>| {
            earlier.task_group != alloc.task_group && alloc.data_taken_from(earlier).is_none()
        };
        let awaited =
            alloc.awaits.iter().copied().filter(|id| !self.state.alloc(*id).is_some_and(shares_now));
        let awaited = Vec::from_iter(awaited);
        if awaited.len() < alloc.awaits.len() && self.has_rule(Rule::DataPassesInTurn) {
            set_awaited(alloc, awaited);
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
            if self.has_missed_files(&alloc) {
                self.place_again(&alloc);
                continue;
            }
            let (awaits, client_description) = Default::default();
            self.put_alloc(
                Allocation { awaits, client_description, modify_time_ns: self.now_ns, ..(*alloc).clone() },
                true,
            );
        }
    }
}

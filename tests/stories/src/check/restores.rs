//! RestoreKeepsServing, and how the other promises go on after a restore.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::{Leaving, alloc_name};
use model::{AllocId, Allocation, Job, JobType, NodeId, Plan};
use state::State;

use super::newer_data::same_tasks;
use super::{Checker, Excuse, Place, describe, is_canary, is_wanted, on_every_node, place, verdict};
use crate::machine::Machine;

const PROMISE: &str = "RestoreKeepsServing";

/// What has happened since the last restore.
#[derive(Default)]
pub(super) struct Ledger {
    /// The jobs for which an operator has given an order.
    pub(super) ordered: BTreeSet<String>,
    saved: BTreeMap<String, Arc<Job>>,
    /// The batch work that a node has reported as done, with the index of its version.
    done: BTreeSet<(Place, u64)>,
    /// The allocations that have data and a newer revision than the backup.
    precious: BTreeSet<AllocId>,
    /// The allocations that the servers could not know of when they had to act.
    unseen: BTreeSet<AllocId>,
    /// The nodes that had missed the wait of an earlier restore, and had not reported when the backup was saved.
    still_late: BTreeSet<NodeId>,
}

impl Ledger {
    /// True if the servers had to act before they knew of this allocation, or of another that has its name.
    pub(super) fn came_too_late(&self, state: &State, alloc: &Allocation) -> bool {
        let mut unseen = self.unseen.iter().filter_map(|id| state.alloc(*id));
        unseen.any(|other| place(other) == place(alloc) && other.occupies())
    }

    pub(super) fn excuses(&self, one: &Allocation, other: &Allocation) -> bool {
        Excuse::LateNode.covers(self.unseen.contains(&one.id) || self.unseen.contains(&other.id))
    }
}

impl Checker {
    /// The servers have forgotten what was decided since the backup, so the checker forgets that too.
    pub(crate) fn after_restore(&mut self, state: &State, backup: &State, machines: &[Machine]) {
        let old = std::mem::take(self);
        self.newer_data = old.find_newer_data(state, machines);
        (self.breach, self.cloned) = (old.breach, old.cloned);
        (self.canaries, self.moves) = (old.canaries, old.moves);
        (self.finality.stopped, self.finality.abandoned) = (old.finality.stopped, old.finality.abandoned);
        self.finality.abandoned.extend(old.given_up.into_keys());
        self.unended = old.unended;
        self.pins = old.pins.after_restore();
        self.files = old.files.after_restore();
        self.holds.has_queues = old.holds.has_queues;
        self.availability.drained_jobs = old.availability.drained_jobs;
        self.restores.saved = backup.jobs().map(|(_, job, _)| (job.id.clone(), job.clone())).collect();
        if backup.takeover().is_some() && !backup.awaits_nodes() {
            self.restores.still_late =
                backup.nodes().filter(|node| node.owes_inventory).map(|node| node.id).collect();
        }
        // A job that the backup lacks is stopped as by a purge, which gives up allocations that cannot be reached.
        let all =
            machines.iter().flat_map(|machine| machine.processes.values()).map(|process| &process.alloc);
        let lacking = all.filter(|alloc| backup.job(&alloc.job_key()).is_none_or(|job| job.stop));
        self.finality.abandoned.extend(lacking.map(|alloc| alloc.id));
        // Of two processes that have one name already, neither is the restore's fault.
        let alive = || {
            machines.iter().flat_map(|machine| machine.processes.values()).filter(|process| !process.ended())
        };
        let doubles = alive().filter(|process| {
            alive().filter(|other| place(&other.alloc) == place(&process.alloc)).count() > 1
        });
        self.restores.unseen = doubles.map(|process| process.alloc.id).collect();
        self.learn(state);
    }

    /// Takes the rows as they are. An inventory decides nothing, so there is nothing in it to judge.
    pub(crate) fn learn(&mut self, state: &State) {
        self.allocs.extend(state.allocs().map(|alloc| (alloc.id, alloc.clone())));
        self.deployments.extend(state.deployments().map(|deployment| (deployment.id, deployment.clone())));
        self.sick = state.allocs().filter(|alloc| alloc.restart().suspect).map(|alloc| alloc.id).collect();
        let healthy = state.allocs().filter(|alloc| verdict(alloc) == Some(true));
        self.availability.once_healthy.extend(healthy.map(|alloc| alloc.id));
        self.finality.learn_counts(state);
        self.budget.forget();
        self.note_told_files(state);
        self.availability.learn_what_serves(state);
        if let Err(why) = state.check_rows() {
            self.broken("Capacity", "an inventory makes the state unsound", why);
        }
    }

    pub(super) fn note_absent_nodes(&mut self, state: &State, machines: &[Machine]) {
        let is_absent = |machine: &&Machine| {
            state.takeover().is_some() && state.node(machine.id).is_none_or(|node| node.owes_inventory)
        };
        for process in machines.iter().filter(is_absent).flat_map(|machine| machine.processes.values()) {
            if !state.awaits_nodes() || self.restores.ordered.contains(&process.alloc.job_id) {
                self.restores.unseen.insert(process.alloc.id);
            }
        }
    }

    pub(crate) fn after_inventory(&mut self, state: &State, machine: &Machine) {
        if !state.awaits_nodes()
            || Excuse::LateSinceEarlierRestore.covers(self.restores.still_late.contains(&machine.id))
        {
            return self.restores.unseen.extend(machine.processes.keys());
        }
        for process in machine.processes.values().chain(machine.ended.values()) {
            let (alloc, ledger) = (&process.alloc, &mut self.restores);
            if process.has_done_its_work() && !alloc.terminal() {
                ledger.done.insert((place(alloc), alloc.job.job_modify_index));
            }
            if ledger.ordered.contains(&alloc.job_id) {
                ledger.unseen.insert(alloc.id);
                continue;
            }
            let Some(saved) = ledger
                .saved
                .get(&alloc.job_id)
                .filter(|_| process.alive() && process.listed && is_wanted(alloc))
            else {
                continue;
            };
            let (group, row) = (&alloc.job.task_groups[0], state.alloc(alloc.id));
            if (group.ephemeral_disk.sticky || !group.volumes.is_empty())
                && matches!(saved.kind, JobType::Service | JobType::System)
                && alloc.job.job_modify_index > saved.job_modify_index
                && !same_tasks(&alloc.job, saved)
                && !is_canary(alloc)
            {
                ledger.precious.insert(alloc.id);
            }
            // The backup may know of a stop that has not reached the node.
            if !row.is_some_and(|row| is_wanted(row) || row.alloc_modify_index > alloc.alloc_modify_index) {
                self.broken(PROMISE, "a running allocation is not taken over", describe(alloc));
            }
        }
    }

    pub(super) fn plan_spares_what_runs(&mut self, state: &State, plan: &Plan) {
        if state.takeover().is_none() || self.restores.ordered.contains(plan.job.id()) {
            return;
        }
        if state.awaits_nodes() {
            self.broken(PROMISE, "the servers act before the nodes have reported", plan.job.id().to_owned());
        }
        let Some(job) = state.job(&plan.job) else { return };
        for placement in &plan.placements {
            let node = if on_every_node(job) { placement.node_id } else { NodeId::NIL };
            let at = (alloc_name(&job.id, &placement.task_group, placement.index), node);
            // A periodic job's child is the same work whenever it is launched.
            let is_same = |index: u64| index >= job.job_modify_index || !job.parent_id.is_empty();
            if self.restores.done.iter().any(|(done, index)| *done == at && is_same(*index)) {
                self.broken(PROMISE, "finished work runs again", at.0);
            }
        }
        let stops = plan.stops.iter().filter(|stop| {
            matches!(stop.why, Some(Leaving::Update | Leaving::NotNeeded | Leaving::JobStopped))
        });
        for alloc in stops
            .filter_map(|stop| state.alloc(stop.alloc_id))
            .filter(|alloc| is_wanted(alloc) && !alloc.is_moving())
        {
            let has_double = state
                .allocs_of_job(&plan.job)
                .any(|other| other.id != alloc.id && place(other) == place(alloc) && is_wanted(other));
            // The operator may have begun to return to the backup's revision before the restore.
            let since = alloc.job.job_modify_index + 1..state.restored_index();
            let known =
                self.allocs.values().map(|alloc| alloc.job.clone()).chain(state.job_versions(&plan.job));
            let was_given_up = known.filter(|version| version.id == job.id).any(|version| {
                since.contains(&version.job_modify_index)
                    && self
                        .restores
                        .saved
                        .get(&job.id)
                        .into_iter()
                        .chain([job])
                        .any(|own| same_tasks(&version, own))
            });
            // Or a later version has begun to replace it, and its `auto_revert` acts as it would without the restore.
            let was_overtaken = self.allocs.values().any(|other| {
                other.job_id == job.id && other.job.job_modify_index > alloc.job.job_modify_index
            });
            if self.restores.precious.contains(&alloc.id)
                && !Excuse::SecondOfItsName.covers(has_double)
                && !Excuse::DecidedBefore.covers(was_given_up || was_overtaken && job.is_revert())
            {
                self.broken(PROMISE, "a newer version with data is replaced unasked", describe(alloc));
            }
        }
    }
}

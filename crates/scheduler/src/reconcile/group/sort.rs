//! Puts a group's allocations into slots, and finds those for which there is none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::{Allocation, JobType};
use state::Gate;

use super::lower_count;
use crate::reconcile::GroupChanges;
use crate::reconcile::canaries::Difference;
use crate::reconcile::presence::Presence;
use crate::reconcile::rollout::Outset;
use crate::reconcile::slot::{Needless, Occupant, Slot};

/// A slot whose occupant is known.
pub(super) struct Entry<'a> {
    /// The index in the names of its allocations.
    pub(super) index: u64,
    pub(super) occupant: Occupant<'a>,
    /// What the new version means for an occupant of an older one, once they are compared.
    pub(super) difference: Option<Difference>,
    /// What has to stop if the slot stays.
    needless: Needless,
    /// What has to stop if a lower count removes the slot.
    pub(super) unstopped: Vec<&'a Allocation>,
}

impl<'a> Entry<'a> {
    /// Keeps the slot.
    pub(super) fn settle(self, changes: &mut GroupChanges) -> Occupant<'a> {
        self.needless.stop(changes);
        self.occupant
    }
}

pub(super) struct Slots<'a> {
    /// One for each index below the count. A slot from beyond it may have taken the position of a worse one.
    pub(super) counted: Vec<Entry<'a>>,
    /// Those that a lower count would remove.
    pub(super) removed: Vec<Entry<'a>>,
    pub(super) canaries: Vec<Entry<'a>>,
}

pub(super) fn sort<'a>(
    outset: &Outset<'a>,
    allocs: &[&'a Arc<Allocation>],
    changes: &mut GroupChanges,
) -> Slots<'a> {
    let Outset { input, job, group, .. } = outset;
    let mut counted: Vec<Slot<'a>> = (0..group.count.unsigned_abs()).map(Slot::new).collect();
    let (mut canaries, mut beyond) = (BTreeMap::new(), BTreeMap::new());
    let mut surplus = BTreeSet::new();
    let (counts, is_promoted) = (earlier_counts(outset, allocs), !outset.awaits_promotion());
    for alloc in allocs.iter().map(|alloc| &***alloc) {
        let (index, presence) = (slot_of(outset, alloc), changes.follow_node(input, alloc));
        // A lower count marks the failed allocations that it removes, so an overtaken one has not removed this.
        let is_unmarked = alloc.awaits_rescheduling() && alloc.job.kind == JobType::Service;
        let has_ended_it = |count: Option<u64>| count.is_none_or(|count| count <= index && !is_unmarked);
        let wanted_since =
            counts.iter().find(|(_, count)| has_ended_it(*count)).map_or(0, |(until, _)| *until);
        let ours = outset.owns(alloc);
        // A purge stops everything, also if its evaluation was superseded by that of a new job with the same id.
        let purged = alloc.job_create_index != job.create_index;
        if alloc.is_canary() && ours && !is_promoted && outset.stored_gate != Gate::Failed {
            canaries.entry(index).or_insert_with(|| Slot::new(index)).add(job, alloc, presence, 0);
        } else if purged || alloc.is_canary() && (!ours || !is_promoted || presence == Presence::Gone) {
            if presence != Presence::Gone {
                changes.stop_needless(input, alloc, Leaving::NotNeeded);
                surplus.insert(alloc.id);
            }
        } else {
            let slot = counted.get_mut(index as usize);
            let slot = slot.unwrap_or_else(|| beyond.entry(index).or_insert_with(|| Slot::new(index)));
            slot.add(job, alloc, presence, wanted_since);
        }
    }
    let (mut removed, past): (Vec<_>, Vec<_>) = beyond.into_values().partition(|slot| !slot.is_past(job));
    lower_count::keep_the_best(outset, &mut counted, &mut removed);
    let spare_canaries = canaries.range(group.count.unsigned_abs()..).map(|(_, slot)| slot);
    surplus.extend(removed.iter().chain(spare_canaries).flat_map(Slot::unstopped).map(|alloc| alloc.id));
    let entry = |slot: Slot<'a>, unstopped| {
        let index = slot.index;
        let (occupant, needless) = slot.settle(input, job, group, &surplus);
        Entry { index, occupant, difference: None, needless, unstopped }
    };
    let with_allocs = |slot: Slot<'a>| {
        let unstopped = slot.unstopped().collect();
        entry(slot, unstopped)
    };
    let alone = |slot| entry(slot, Vec::new());
    Slots {
        counted: counted.into_iter().map(alone).collect(),
        removed: removed.into_iter().map(with_allocs).chain(past.into_iter().map(alone)).collect(),
        canaries: canaries.into_values().map(alone).collect(),
    }
}

/// An allocation with a name beyond the count belongs to the slot that its successor has got.
fn slot_of(outset: &Outset<'_>, alloc: &Allocation) -> u64 {
    let index = alloc.index().unwrap_or(0);
    let is_beyond = index >= outset.group.count.unsigned_abs() && !alloc.terminal();
    let successor = is_beyond.then(|| outset.input.state.alloc(alloc.next_allocation)).flatten();
    successor.and_then(|next| next.index()).unwrap_or(index)
}

/// The count that each earlier version asked for and until which index, newest first. What ended before a stop or a lower
/// count was over is history. A version that is stopped, or lacks the group, has no count.
fn earlier_counts(outset: &Outset<'_>, allocs: &[&Arc<Allocation>]) -> Vec<(u64, Option<u64>)> {
    if allocs.iter().all(|alloc| alloc.is_of(outset.job)) {
        return Vec::new();
    }
    let count = |job: &model::Job| {
        job.group(&outset.group.name).filter(|_| !job.stop).map(|group| group.count.unsigned_abs())
    };
    let versions = outset.input.state.job_versions(outset.input.key);
    versions.windows(2).map(|pair| (pair[0].job_modify_index, count(&pair[1]))).collect()
}

//! Puts a group's allocations into slots, and finds those for which there is none.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::alloc::Leaving;
use model::{Allocation, JobType};
use sorting::{Inserted, SliceOrder};
use state::Gate;

use super::GroupReconciler;
use crate::reconcile::presence::Presence;
use crate::reconcile::slot::{Occupant, Slot};

type ByIndex<'a> = BTreeMap<u64, Occupant<'a>>;

impl<'a> GroupReconciler<'a> {
    /// Returns the occupant of each index below the count, those of the canaries' slots, which are in addition, and
    /// those beyond the count if the group `keeps_surplus`.
    pub(super) fn sort(
        &mut self,
        allocs: &[&'a Arc<Allocation>],
        keeps_surplus: bool,
    ) -> (Vec<Occupant<'a>>, ByIndex<'a>, ByIndex<'a>) {
        let mut slots: Vec<Slot<'a>> = (0..self.group.count).map(|_| Slot::default()).collect();
        let (mut canaries, mut beyond) = (BTreeMap::<u64, Slot<'a>>::new(), BTreeMap::<u64, Slot<'a>>::new());
        let (counts, is_promoted) = (self.earlier_counts(allocs), !self.rollout.awaits_promotion());
        for alloc in allocs.iter().map(|alloc| &***alloc) {
            let (index, presence) = (self.slot_of(alloc), self.changes.follow_node(&self.input, alloc));
            let wanted_since =
                counts.iter().find(|(_, count)| *count <= index).map_or(0, |(until, _)| *until);
            let ours = self.rollout.owns(alloc);
            // A purge stops everything, also if its evaluation was superseded by that of a new job with the same id.
            let purged = alloc.job_create_index != self.job.create_index;
            if alloc.is_canary() && ours && !is_promoted && self.rollout.gate != Gate::Failed {
                canaries.entry(index).or_default().add(self.job, alloc, presence, 0);
            } else if purged || alloc.is_canary() && (!ours || !is_promoted || presence == Presence::Gone) {
                if presence != Presence::Gone {
                    self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded);
                }
            } else if let Some(slot) = slots.get_mut(index as usize) {
                slot.add(self.job, alloc, presence, wanted_since);
            } else if keeps_surplus {
                beyond.entry(index).or_default().add(self.job, alloc, presence, wanted_since);
            } else if presence != Presence::Gone || alloc.is_of(self.job) && alloc.next_allocation.is_nil() {
                beyond.entry(index).or_default().add(self.job, alloc, presence, 0);
            }
        }
        if !keeps_surplus {
            self.keep_the_best(&mut slots, std::mem::take(&mut beyond).into_values().collect());
        }
        let mut settle = |slot: Slot<'a>| slot.settle(&self.input, self.job, self.group, &mut self.changes);
        let occupants = slots.into_iter().map(&mut settle).collect();
        let [canaries, surplus] = [canaries, beyond]
            .map(|slots| slots.into_iter().map(|(index, slot)| (index, settle(slot))).inserted());
        (occupants, canaries, surplus)
    }

    /// An allocation with a name beyond the count belongs to the slot that its successor has got.
    fn slot_of(&self, alloc: &Allocation) -> u64 {
        let index = alloc.index().unwrap_or(0);
        let is_beyond = index >= self.group.count.unsigned_abs() && !alloc.terminal();
        let successor = is_beyond.then(|| self.input.state.alloc(alloc.next_allocation)).flatten();
        successor.and_then(|next| next.index()).unwrap_or(index)
    }

    /// A lower count removes what works least. An allocation that stays keeps its name, and its successor gets the
    /// slot's. Batch work and `per_alloc` volumes belong to their names, so those go by name.
    fn keep_the_best(&mut self, slots: &mut [Slot<'a>], mut beyond: Vec<Slot<'a>>) {
        let by_name =
            self.job.kind == JobType::Batch || self.group.volumes.values().any(|volume| volume.per_alloc);
        if !by_name && !beyond.is_empty() {
            let mut worst: Vec<_> = slots.iter_mut().rev().collect();
            worst.order_by_cached_key(|slot| slot.worth(self.job));
            beyond.order_by_cached_key(|slot| Reverse(slot.worth(self.job)));
            for (extra, slot) in beyond.iter_mut().zip(worst) {
                if extra.worth(self.job) > slot.worth(self.job) {
                    std::mem::swap(extra, slot);
                }
            }
        }
        let surplus = beyond.iter().flat_map(Slot::unstopped);
        surplus.for_each(|alloc| self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded));
    }

    /// The count that each earlier version asked for and until which index, newest first. What ended before a stop
    /// or a lower count was over is history.
    fn earlier_counts(&self, allocs: &[&'a Arc<Allocation>]) -> Vec<(u64, u64)> {
        if allocs.iter().all(|alloc| alloc.is_of(self.job)) {
            return Vec::new();
        }
        let count = |job: &model::Job| {
            job.group(&self.group.name).filter(|_| !job.stop).map_or(0, |group| group.count)
        };
        let versions = self.input.state.job_versions(self.input.key);
        versions.windows(2).map(|pair| (pair[0].job_modify_index, count(&pair[1]).unsigned_abs())).collect()
    }
}

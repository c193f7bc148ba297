//! Puts a group's allocations into slots, and stops those for which there is none.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::Allocation;
use sorting::{Inserted, SliceOrder};

use super::GroupReconciler;
use crate::reconcile::NOT_NEEDED;
use crate::reconcile::presence::Presence;
use crate::reconcile::rollout::reliance;
use crate::reconcile::slot::{Occupant, Slot};

impl<'a> GroupReconciler<'a> {
    /// Returns the occupant of each index below the count, and those of the canaries' slots, which are in addition.
    pub(super) fn sort(
        &mut self,
        allocs: &[&'a Arc<Allocation>],
    ) -> (Vec<Occupant<'a>>, BTreeMap<u64, Occupant<'a>>) {
        let mut slots: Vec<Slot<'a>> = (0..self.group.count).map(|_| Slot::default()).collect();
        let mut canaries: BTreeMap<u64, Slot<'a>> = BTreeMap::new();
        let mut surplus = Vec::new();
        let counts = self.earlier_counts(allocs);
        for alloc in allocs.iter().map(|alloc| &***alloc) {
            let (index, presence) =
                (alloc.index().unwrap_or(0), self.changes.follow_node(&self.input, alloc));
            let ours = self.rollout.owns(alloc);
            // A purge stops everything, also if its evaluation was superseded by that of a new job with the same id.
            let purged = alloc.job_create_index != self.job.create_index;
            if alloc.is_canary() && ours && self.rollout.canarying && !self.rollout.has_failed() {
                canaries.entry(index).or_default().add(self.job, alloc, presence, 0);
            } else if purged
                || alloc.is_canary() && (!ours || self.rollout.canarying || presence == Presence::Gone)
            {
                if presence != Presence::Gone {
                    self.changes.stop_needless(&self.input, alloc, NOT_NEEDED);
                }
            } else if let Some(slot) = slots.get_mut(index as usize) {
                let unwanted = counts.iter().find(|(_, count)| *count <= index);
                slot.add(self.job, alloc, presence, unwanted.map_or(0, |(until, _)| *until));
            } else if presence != Presence::Gone {
                surplus.push((alloc, presence));
            }
        }
        // One that runs under a name beyond the count stands for a free slot until it is replaced. Stopping it at once
        // would leave fewer than the count.
        surplus.order_by_key(|(alloc, _)| (std::cmp::Reverse(reliance(alloc)), alloc.index()));
        let mut free = slots.iter_mut().filter(|slot| slot.is_free(self.job));
        for (alloc, presence) in surplus {
            match (presence == Presence::Here).then(|| free.next()).flatten() {
                Some(slot) => slot.live.push((alloc, presence)),
                None if self.input.spares(alloc) => {}
                None => self.changes.stop_needless(&self.input, alloc, NOT_NEEDED),
            }
        }
        let mut settle = |slot: Slot<'a>| slot.settle(&self.input, self.job, self.group, &mut self.changes);
        let occupants = slots.into_iter().map(&mut settle).collect();
        (occupants, canaries.into_iter().map(|(index, slot)| (index, settle(slot))).inserted())
    }

    /// The count that each earlier version asked for and until which index, newest first. What ended before a stop
    /// or a lower count was over is history.
    fn earlier_counts(&self, allocs: &[&'a Arc<Allocation>]) -> Vec<(u64, u64)> {
        if allocs.iter().all(|alloc| alloc.is_of(self.job)) {
            return Vec::new();
        }
        let count =
            |job: &model::Job| job.group(&self.group.name).filter(|_| !job.stop).map_or(0, |own| own.count);
        let versions = self.input.state.job_versions(self.input.key);
        versions.windows(2).map(|pair| (pair[0].job_modify_index, count(&pair[1]).unsigned_abs())).collect()
    }
}

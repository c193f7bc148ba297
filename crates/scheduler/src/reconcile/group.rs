//! Reconciles one group of a service or batch job, slot by slot. See `docs/internals/rollouts.md`.

mod replace;
mod sort;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{AllocId, Allocation, ClientStatus, Job, TaskGroup};
use sorting::SliceOrder;

use super::canaries::{Difference, Outlook, Stage, calls_for_canaries};
use super::rollout::{Rollout, reliance};
use super::slot::Occupant;
use super::staying::Staying;
use super::{GroupChanges, ReconcileInput};

struct GroupReconciler<'a> {
    input: ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    rollout: Rollout<'a>,
    changes: GroupChanges,
    /// An allocation of the new version is healthy.
    trusted: bool,
    in_place: BTreeSet<AllocId>,
}

/// Allocations that an update has to replace, each with its slot's index, in the order in which it does.
type Outdated<'a> = Vec<(u64, &'a Allocation)>;

/// Compares a group with its allocations. `canaries_max` is its `update.canary`, within the job's limit.
pub(super) fn reconcile<'a>(
    input: &ReconcileInput<'a>,
    rollout: Rollout<'a>,
    allocs: &[&'a Arc<Allocation>],
    staying: &mut Staying<'a>,
    canaries_max: i64,
    keeps_surplus: bool,
) -> GroupChanges {
    let (job, group) = (rollout.job, rollout.group);
    let changes = GroupChanges { total: group.count, ..GroupChanges::new(&group.name) };
    let trusted = allocs.iter().any(|alloc| alloc.is_of(job) && alloc.serves());
    let mut work =
        GroupReconciler { input: *input, job, group, rollout, changes, trusted, in_place: BTreeSet::new() };
    let (occupants, canaries, surplus) = work.sort(allocs, keeps_surplus);
    let (mut outdated, mut older) = work.compare_versions(&occupants, staying);
    let is_first = work.rollout.stage != Stage::Begun && !allocs.iter().any(|alloc| alloc.is_of(job));
    let has_work =
        group.count > 0 && (is_first || older.iter().any(|(_, outlook)| *outlook != Outlook::Gone));
    // These have no slot below the count now, but may get one later.
    let beside = allocs.iter().map(|alloc| &***alloc).filter(|alloc| {
        (alloc.surges() || alloc.client_status == ClientStatus::Unknown && !alloc.next_allocation.is_nil())
            && !alloc.terminal()
    });
    let beyond = surplus.values().filter_map(|occupant| occupant.outlook());
    for (alloc, outlook) in beside.map(|alloc| (alloc, Outlook::Stays)).chain(beyond) {
        older.extend(match staying.difference(group, alloc) {
            Difference::Tasks => Some((Difference::Tasks, outlook)),
            Difference::OtherNodes => Some((Difference::ThisNode, outlook)),
            _ => None,
        });
    }
    let tries = older
        .iter()
        .any(|(difference, outlook)| calls_for_canaries(work.rollout.stage, *difference, *outlook));
    work.rollout.begin(&mut work.changes, has_work, if tries { canaries_max } else { 0 });

    work.tend_canaries(canaries, &outdated, canaries_max);
    // A slot that an update may take is tended only once it is clear that the update does not. A new name without room
    // comes after the update, so that it takes neither its turn nor the room that it frees.
    let empty = (0..).zip(&occupants).filter(|(_, slot)| matches!(slot, Occupant::Empty)).map(|slot| slot.0);
    let without_room: Vec<_> = empty.take(input.without_room.get(&group.name).map_or(0, |n| *n)).collect();
    let mut waits = vec![false; occupants.len()];
    outdated.iter().map(|slot| &slot.0).chain(&without_room).for_each(|index| waits[*index as usize] = true);
    for (index, occupant) in (0..).zip(&occupants).filter(|(index, _)| !waits[*index as usize]) {
        work.tend(index, *occupant, false);
    }
    let room = if work.rollout.gate.advances() { work.rollout.room() } else { 0 };
    for (index, _) in outdated.split_off(room.min(outdated.len())) {
        work.tend(index, occupants[index as usize], false);
    }
    for (index, alloc) in outdated {
        let update = work.update(index, alloc);
        work.changes.wanted.push(update);
    }
    work.changes.wanted.order_by_key(|wanted| wanted.urgency);
    without_room.into_iter().for_each(|index| work.tend(index, Occupant::Empty, false));
    // The surplus is replaced in its own version.
    work.rollout.gate = work.rollout.gate.max(state::Gate::Canaries);
    for (index, occupant) in surplus.into_iter().filter(|(_, occupant)| occupant.outlook().is_some()) {
        work.tend(index, occupant, false);
    }
    // `tend` has counted those too that are updated in place.
    let updates = &mut work.changes.updates;
    updates.ignore = updates.ignore.saturating_sub(updates.in_place_update);
    work.changes
}

impl<'a> GroupReconciler<'a> {
    /// Updates in place what can be. Returns what has to be replaced, and how each slot of an older version stands.
    fn compare_versions(
        &mut self,
        occupants: &[Occupant<'a>],
        staying: &mut Staying<'a>,
    ) -> (Outdated<'a>, Vec<(Difference, Outlook)>) {
        let (job, group, mut outdated, mut older) = (self.job, self.group, Outdated::new(), Vec::new());
        for (index, occupant) in (0..).zip(occupants) {
            let Some((alloc, outlook)) = occupant.outlook() else { continue };
            let is_settled = outlook == Outlook::Stays && !alloc.surges();
            if alloc.is_of(job) {
                // An earlier deployment of this version has answered for it.
                self.changes.total -= i64::from(is_settled && !self.rollout.owns(alloc));
                continue;
            }
            let difference = match staying.difference(group, alloc) {
                Difference::Tasks => Difference::Tasks,
                _ if outlook == Outlook::Stays && !staying.admits(group, alloc) => {
                    staying.why_not(group, alloc)
                }
                of_version => of_version,
            };
            older.push((difference, outlook));
            match difference {
                _ if !is_settled => {}
                Difference::OtherNodes | Difference::Harmless if self.rollout.gate.is_halted() => {}
                Difference::OtherNodes | Difference::Harmless => {
                    self.changes.in_place.push(alloc.id);
                    self.in_place.insert(alloc.id);
                }
                _ if matches!(occupant, Occupant::Awaited(_)) => {}
                _ => outdated.push((index, alloc)),
            }
        }
        self.changes.updates.in_place_update = self.changes.in_place.len() as u64;
        outdated.order_by_key(|(_, alloc)| reliance(alloc));
        (outdated, older)
    }

    /// Canaries run beside the count until the promotion, under the names that they will take.
    fn tend_canaries(&mut self, mut slots: BTreeMap<u64, Occupant<'a>>, outdated: &Outdated<'a>, most: i64) {
        let wanted =
            if self.rollout.gate == state::Gate::Canaries { self.changes.canaries.min(most) } else { 0 };
        let mut names = outdated.iter().map(|(index, _)| *index).chain(0..);
        while (slots.len() as i64) < wanted {
            slots
                .extend(names.find(|index| !slots.contains_key(index)).map(|index| (index, Occupant::Empty)));
        }
        for (index, occupant) in slots {
            self.tend(index, occupant, true);
        }
    }
}

//! Reconciles one group of a service or batch job, place by place. See `docs/internals/rollouts.md`.

mod lower_count;
mod replace;
mod sort;
mod survey;

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::Leaving;
use model::{AllocId, Allocation};
use sorting::SliceOrder;
use state::Gate;

use super::GroupChanges;
use super::canaries::{Difference, Outlook};
use super::place::{Course, Place, Role};
use super::rollout::{Outset, Rollout};
use super::slot::Occupant;
use super::staying::Staying;
use sort::Entry;
pub(super) use survey::Survey;

struct GroupReconciler<'a> {
    outset: Outset<'a>,
    rollout: Rollout<'a>,
    changes: GroupChanges,
    /// An allocation of the new version is healthy.
    trusted: bool,
    in_place: BTreeSet<AllocId>,
    /// Those of the outdated allocations that are updated in place when their turn comes.
    paced: BTreeSet<AllocId>,
}

/// Allocations that an update takes in turns, each with its place's index, in the order in which it does.
type Outdated<'a> = Vec<(u64, &'a Allocation)>;

impl<'a> Survey<'a> {
    /// Decides the course of each place. If the job `keeps_surplus`, a lower count removes nothing yet.
    pub(in crate::reconcile) fn decide(
        mut self,
        keeps_surplus: bool,
        staying: &mut Staying<'a>,
    ) -> GroupChanges {
        let surplus = if keeps_surplus { self.keep_surplus(staying) } else { self.remove_surplus() };
        let canaries = self.wanted_canaries();
        let Survey { outset, mut changes, slots, trusted, canaries_max, has_work, .. } = self;
        changes.canaries = canaries;
        outset.note_work(&mut changes, has_work);
        let rollout = Rollout::new(outset, canaries);
        let mut work = GroupReconciler {
            outset,
            rollout,
            changes,
            trusted,
            in_place: BTreeSet::new(),
            paced: BTreeSet::new(),
        };

        let outdated = work.find_outdated(&slots.counted, staying);
        work.tend_canaries(slots.canaries, &outdated, canaries_max);
        work.tend_counted(slots.counted, outdated);
        for entry in surplus {
            let (index, occupant) = (entry.index, entry.settle(&mut work.changes));
            if occupant.outlook().is_some() {
                work.tend(index, occupant, Role::Surplus);
            }
        }
        // A place without room comes after the update, so that it does not take the room that the update frees.
        let turn = |place: &Place| {
            (place.role == Role::Surplus, place.lacks_room, place.request().map(|one| one.urgency))
        };
        work.changes.places.order_by_key(turn);
        // `tend` has counted those too that are updated in place.
        let updates = &mut work.changes.updates;
        updates.ignore = updates.ignore.saturating_sub(updates.in_place_update);
        work.changes
    }

    /// Stops what a lower count removes. Returns no places, because none stays beyond the count.
    fn remove_surplus(&mut self) -> Vec<Entry<'a>> {
        for alloc in self.slots.removed.drain(..).flat_map(|entry| entry.unstopped) {
            self.changes.stop_needless(&self.outset.input, alloc, Leaving::NotNeeded);
        }
        Vec::new()
    }
}

impl<'a> GroupReconciler<'a> {
    fn update_in_place(&mut self, alloc: &Allocation) {
        self.changes.update_in_place(alloc);
        self.in_place.insert(alloc.id);
    }

    /// Updates at once what that cannot harm, and returns the rest.
    fn find_outdated(&mut self, counted: &[Entry<'a>], staying: &mut Staying<'a>) -> Outdated<'a> {
        let mut outdated = Outdated::new();
        for (index, entry) in (0..).zip(counted) {
            let Some((alloc, Outlook::Stays)) = entry.occupant.outlook() else { continue };
            let can_stay = matches!(entry.difference, Some(Difference::OtherNodes | Difference::Harmless));
            match entry.difference {
                _ if alloc.surges() => {}
                // An earlier deployment of this version has answered for it.
                None => self.changes.total -= i64::from(!self.outset.owns(alloc)),
                Some(_) if can_stay && self.rollout.gate.is_halted() => {}
                Some(_) if can_stay && !staying.is_paced(&self.outset, alloc) => self.update_in_place(alloc),
                Some(_) if matches!(entry.occupant, Occupant::Awaited(_)) => {}
                Some(_) => {
                    self.paced.extend(can_stay.then_some(alloc.id));
                    outdated.push((index, alloc));
                }
            }
        }
        outdated.order_by_key(|(index, _)| counted[*index as usize].occupant.reliance());
        outdated
    }

    /// Canaries run beside the count until the promotion, under the names that they will take.
    fn tend_canaries(&mut self, entries: Vec<Entry<'a>>, outdated: &Outdated<'a>, most: i64) {
        let wanted = if self.rollout.gate == Gate::Canaries { self.changes.canaries.min(most) } else { 0 };
        let mut slots = BTreeMap::new();
        for entry in entries {
            slots.insert(entry.index, entry.settle(&mut self.changes));
        }
        let replaced = outdated.iter().filter(|(_, alloc)| !self.paced.contains(&alloc.id));
        let mut names = replaced.map(|(index, _)| *index).chain(0..);
        while (slots.len() as i64) < wanted {
            slots
                .extend(names.find(|index| !slots.contains_key(index)).map(|index| (index, Occupant::Empty)));
        }
        for (index, occupant) in slots {
            self.tend(index, occupant, Role::Canary);
        }
    }

    /// The places of the update come last, because the others decide how far it may go.
    fn tend_counted(&mut self, counted: Vec<Entry<'a>>, mut outdated: Outdated<'a>) {
        let occupants: Vec<_> = counted.into_iter().map(|entry| entry.settle(&mut self.changes)).collect();
        let mut is_outdated = vec![false; occupants.len()];
        outdated.iter().for_each(|(index, _)| is_outdated[*index as usize] = true);
        for (index, occupant) in (0..).zip(&occupants).filter(|(index, _)| !is_outdated[*index as usize]) {
            self.tend(index, *occupant, Role::Counted);
        }
        let room = self.room_for_update(&occupants, &outdated).min(outdated.len());
        for (index, _) in outdated.split_off(room) {
            self.tend(index, occupants[index as usize], Role::Counted);
        }
        for (index, alloc) in outdated {
            if self.paced.contains(&alloc.id) {
                self.update_in_place(alloc);
                self.tend(index, occupants[index as usize], Role::Counted);
                continue;
            }
            self.keep_stand_in_timer(occupants[index as usize]);
            let course = Course::starts(self.update(index, alloc));
            self.changes
                .add(Place { is_unproven: true, ..Place::new(index, Role::Counted, Some(alloc), course) });
        }
    }

    /// A place without a node would hold up the update for ever, so it does not count against `max_parallel`. But the
    /// update does not stop the last allocation that works for that.
    fn room_for_update(&mut self, occupants: &[Occupant<'a>], outdated: &Outdated<'a>) -> usize {
        if !self.rollout.gate.advances() || outdated.is_empty() {
            return 0;
        }
        let places = &self.changes.places;
        let room = self.rollout.room(places, |place| !place.lacks_room);
        let may_stop_all = self.outset.max_parallel.is_none_or(|most| most >= occupants.len());
        if may_stop_all || !places.iter().any(|place| place.lacks_room) {
            return room;
        }
        let works = |index: u64| occupants[index as usize].reliance() > 0;
        let has_other = places
            .iter()
            .any(|place| place.role == Role::Counted && !place.is_unproven && works(place.index));
        let keeps_one = !has_other && outdated.last().is_some_and(|(index, _)| works(*index));
        let room = room.min(outdated.len() - usize::from(keeps_one));
        self.changes.awaits_room = room == 0;
        room
    }
}

//! Reconciles one group of a service or batch job, place by place. See `docs/internals/rollouts.md`.

mod lower_count;
mod replace;
mod sort;
mod survey;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::{AllocId, Allocation};
use sorting::{Inserted, SliceOrder};
use state::Gate;

use super::GroupChanges;
use super::canaries::{Difference, Outlook};
use super::place::{Course, Place, Role};
use super::rollout::{Outset, Rollout};
use super::slot::Occupant;
use super::staying::Staying;
use crate::stops::{Candidate, Reliance};
use sort::Entry;
pub(super) use survey::Survey;

struct GroupReconciler<'a> {
    outset: Outset<'a>,
    rollout: Rollout<'a>,
    homes: state::Homes<'a>,
    changes: GroupChanges,
    /// An allocation of the new version is healthy.
    trusted: bool,
    in_place: BTreeSet<AllocId>,
    /// Those of the outdated allocations that are updated in place when their turn comes.
    paced: BTreeSet<AllocId>,
}

/// Allocations that an update takes in turns, each with its place's index, in the order in which it does.
type Outdated<'a> = Vec<(u64, Candidate<'a>)>;

impl<'a> Survey<'a> {
    /// Decides the course of each place. If the job `keeps_surplus`, a lower count removes nothing yet.
    pub(in crate::reconcile) fn decide(
        mut self,
        keeps_surplus: bool,
        staying: &mut Staying<'a>,
    ) -> GroupChanges {
        let surplus = if keeps_surplus { self.keep_surplus(staying) } else { self.remove_surplus() };
        let canaries = self.wanted_canaries();
        let Survey { outset, allocs, mut changes, slots, trusted, canaries_max, has_work, .. } = self;
        changes.canaries = canaries;
        outset.note_work(&mut changes, has_work);
        let rollout = Rollout::new(outset, canaries);
        let mut work = GroupReconciler {
            homes: outset.input.state.homes(outset.job),
            outset,
            rollout,
            changes,
            trusted,
            in_place: BTreeSet::new(),
            paced: BTreeSet::new(),
        };

        let outdated = work.find_outdated(&slots.counted, staying);
        work.tend_canaries(slots.canaries, &outdated, canaries_max);
        work.tend_counted(slots.counted, outdated, &allocs);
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
                    let is_here = matches!(entry.occupant, Occupant::Present(_));
                    let reliance = if is_here { self.outset.reliance(alloc) } else { Reliance::Idle };
                    outdated.push((index, Candidate::new(alloc, reliance)));
                }
            }
        }
        // The update comes before a drain in the budget, so it does the drain's work first.
        let state = self.outset.input.state;
        let is_drained = |alloc| state.is_on_draining_node(alloc) && !state.is_spared_by_drain(alloc);
        outdated.order_by_cached_key(|(_, candidate)| (candidate.reliance, !is_drained(candidate.alloc)));
        outdated
    }

    /// Canaries run beside the count until the promotion, under the names that they will take.
    fn tend_canaries(&mut self, entries: Vec<Entry<'a>>, outdated: &Outdated<'a>, most: i64) {
        let wanted = if self.rollout.gate == Gate::Canaries { self.changes.canaries.min(most) } else { 0 };
        let mut slots = BTreeMap::new();
        for entry in entries {
            slots.insert(entry.index, entry.settle(&mut self.changes));
        }
        let replaced = outdated.iter().filter(|(_, candidate)| !self.paced.contains(&candidate.alloc.id));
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
    fn tend_counted(
        &mut self,
        counted: Vec<Entry<'a>>,
        outdated: Outdated<'a>,
        allocs: &[&'a Arc<Allocation>],
    ) {
        let occupants: Vec<_> = counted.into_iter().map(|entry| entry.settle(&mut self.changes)).collect();
        let mut is_outdated = vec![false; occupants.len()];
        outdated.iter().for_each(|(index, _)| is_outdated[*index as usize] = true);
        for (index, occupant) in (0..).zip(&occupants).filter(|(index, _)| !is_outdated[*index as usize]) {
            self.tend(index, *occupant, Role::Counted);
        }
        // One that cannot be reached goes first. If no node has room for it, it must not keep that turn.
        let (stranded, outdated): (Vec<_>, Vec<_>) = outdated.into_iter().partition(|(index, one)| {
            matches!(occupants[*index as usize], Occupant::Away(..))
                && self.rollout.gate.advances()
                && !self.paced.contains(&one.alloc.id)
                && self.outset.finds_no_room(*index)
        });
        for (index, Candidate { alloc, .. }) in stranded {
            self.replace(index, occupants[index as usize], alloc, true);
        }
        let chosen = self.choose(&outdated, allocs);
        let (outdated, waiting): (Vec<_>, Vec<_>) =
            outdated.into_iter().partition(|(_, one)| chosen.contains(&one.alloc.id));
        for (index, _) in waiting {
            self.tend(index, occupants[index as usize], Role::Counted);
        }
        for (index, Candidate { alloc, .. }) in outdated {
            if self.paced.contains(&alloc.id) {
                self.update_in_place(alloc);
                self.tend(index, occupants[index as usize], Role::Counted);
                continue;
            }
            self.replace(index, occupants[index as usize], alloc, false);
        }
    }

    fn replace(&mut self, index: u64, occupant: Occupant<'a>, alloc: &Allocation, lacks_room: bool) {
        self.keep_stand_in_timer(occupant);
        let place = Place::new(index, Role::Counted, Some(alloc), Course::starts(self.update(index, alloc)));
        self.changes.add(Place { is_unproven: true, lacks_room, ..place });
    }

    fn choose(&mut self, outdated: &Outdated<'a>, allocs: &[&'a Arc<Allocation>]) -> BTreeSet<AllocId> {
        if !self.rollout.gate.advances() || outdated.is_empty() {
            return BTreeSet::new();
        }
        let candidates = Vec::from_iter(outdated.iter().map(|(_, candidate)| *candidate));
        let waiting = outdated.iter().map(|(index, candidate)| (*index, candidate.alloc));
        let choice = self.rollout.choose(allocs, &self.changes.places, waiting, &candidates);
        self.changes.wait = choice.wait;
        choice.chosen.iter().map(|alloc| alloc.id).inserted()
    }
}

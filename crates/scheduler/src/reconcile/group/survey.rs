//! Compares a group's allocations with the job's version, which shows whether its update begins with canaries.

use std::sync::Arc;

use model::{Allocation, ClientStatus};
use sorting::SliceOrder;

use super::sort::{Entry, Slots, sort};
use crate::reconcile::GroupChanges;
use crate::reconcile::canaries::{Difference, Outlook, Stage, calls_for_canaries};
use crate::reconcile::rollout::Outset;
use crate::reconcile::staying::Staying;

/// All that can be found out about a group before it is known whether the job keeps its surplus.
pub(in crate::reconcile) struct Survey<'a> {
    pub(super) outset: Outset<'a>,
    /// The group's, in the order of their ids.
    pub(super) allocs: Vec<&'a Arc<Allocation>>,
    pub(super) changes: GroupChanges,
    pub(super) slots: Slots<'a>,
    /// An allocation of the new version is healthy, beside some of older ones.
    pub(super) trusted: bool,
    /// The group's `update.canary`, within the job's limit.
    pub(super) canaries_max: i64,
    /// There is something to deploy.
    pub(super) has_work: bool,
    /// An allocation calls for canaries.
    tries: bool,
}

impl<'a> Survey<'a> {
    pub(in crate::reconcile) fn new(
        outset: Outset<'a>,
        allocs: Vec<&'a Arc<Allocation>>,
        staying: &mut Staying<'a>,
        canaries_max: i64,
    ) -> Self {
        let Outset { job, group, stage, .. } = outset;
        let mut changes = GroupChanges { total: group.count, ..GroupChanges::new(&group.name) };
        let mut slots = sort(&outset, &allocs, &mut changes);
        let is_first = stage != Stage::Begun && !allocs.iter().any(|alloc| alloc.is_of(job));
        let (mut has_older, mut tries) = (false, false);
        let may_differ = !allocs.iter().all(|alloc| alloc.is_of(job))
            || !allocs.is_empty() && staying.properties.limits(group);
        for entry in slots.counted.iter_mut().take_while(|_| may_differ) {
            let Some((difference, outlook)) = compare(&outset, entry, staying) else { continue };
            has_older |= outlook != Outlook::Gone;
            tries |= calls_for_canaries(stage, difference, outlook);
        }
        let is_beside = |alloc: &Allocation| {
            (alloc.surges()
                || alloc.client_status == ClientStatus::Unknown && !alloc.next_allocation.is_nil())
                && !alloc.terminal()
        };
        let mut beside = allocs.iter().filter(|alloc| is_beside(alloc));
        tries |= beside.any(|alloc| may_call_later(&outset, alloc, Outlook::Stays, staying));
        let trusted = may_differ && allocs.iter().any(|alloc| alloc.is_of(job) && outset.is_proven(alloc));
        let has_work = group.count > 0 && (is_first || has_older);
        Survey { outset, allocs, changes, slots, trusted, canaries_max, has_work, tries }
    }

    /// The canaries of the deployment that exists or would begin now.
    pub(in crate::reconcile) fn wanted_canaries(&self) -> i64 {
        self.outset.canaries(if self.has_work && self.tries { self.canaries_max } else { 0 })
    }

    /// Gives each place its own name back, and returns those beyond the count.
    pub(super) fn keep_surplus(&mut self, staying: &mut Staying<'a>) -> Vec<Entry<'a>> {
        let mut surplus = std::mem::take(&mut self.slots.removed);
        for entry in &mut surplus {
            if let Some(other) = self.slots.counted.get_mut(entry.index as usize) {
                let compared = compare(&self.outset, entry, staying);
                self.tries |=
                    compared.is_some_and(|(to, outlook)| calls_for_canaries(self.outset.stage, to, outlook));
                std::mem::swap(entry, other);
            }
            if let Some((alloc, outlook)) = entry.occupant.outlook() {
                self.tries |= may_call_later(&self.outset, alloc, outlook, staying);
            }
        }
        surplus.order_by_key(|entry| entry.index);
        surplus
    }
}

/// Notes in an entry what the new version means for its allocation. `None` if that has the version and may stay.
fn compare<'a>(
    outset: &Outset<'a>,
    entry: &mut Entry<'a>,
    staying: &mut Staying<'a>,
) -> Option<(Difference, Outlook)> {
    let (alloc, outlook) = entry.occupant.outlook()?;
    let group = outset.group;
    if alloc.is_of(outset.job) {
        let is_excess = outlook == Outlook::Stays && staying.properties.is_excess(group, alloc);
        entry.difference = is_excess.then_some(Difference::ChangedNode);
        return Some((entry.difference?, outlook));
    }
    let difference = match staying.difference(group, alloc) {
        Difference::Tasks => Difference::Tasks,
        _ if outlook == Outlook::Stays && !staying.admits(group, alloc) => staying.why_not(group, alloc),
        of_version => of_version,
    };
    entry.difference = Some(difference);
    Some((difference, outlook))
}

/// For an allocation that has no place below the count now, but may get one later.
fn may_call_later<'a>(
    outset: &Outset<'a>,
    alloc: &Allocation,
    outlook: Outlook,
    staying: &mut Staying<'a>,
) -> bool {
    match staying.difference(outset.group, alloc) {
        Difference::Tasks => calls_for_canaries(outset.stage, Difference::Tasks, outlook),
        Difference::OtherNodes => calls_for_canaries(outset.stage, Difference::ThisNode, outlook),
        _ => false,
    }
}

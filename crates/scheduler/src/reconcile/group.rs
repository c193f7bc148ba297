//! Reconciles one group of a service or batch job, slot by slot. See `docs/design/rollouts.md`.

mod canaries;
mod replace;
mod sort;

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{AllocId, Allocation, Job, TaskGroup};
use sorting::SliceOrder;

use super::in_place_update::{has_other_nodes, needs_replacing};
use super::rollout::{Rollout, reliance};
use super::slot::Occupant;
use super::staying::Staying;
use super::{GroupChanges, ReconcileInput, UPDATED};

/// Compares a group with its allocations. `canaries_max` is its `update.canary`, within the job's limit.
pub(super) fn reconcile<'a>(
    input: &ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    allocs: &[&'a Arc<Allocation>],
    staying: &mut Staying<'a>,
    canaries_max: i64,
) -> GroupChanges {
    let changes = GroupChanges { total: group.count, ..GroupChanges::new(&group.name) };
    let rollout = Rollout::new(input, job, group);
    let mut work = GroupReconciler {
        input: *input,
        job,
        group,
        rollout,
        changes,
        canaries_max,
        trusted: false,
        deferred: false,
        in_place: BTreeSet::new(),
    };
    let (occupants, canaries) = work.sort(allocs);
    work.trusted = allocs.iter().any(|alloc| alloc.is_of(job) && alloc.serves());
    let mut outdated = work.compare_versions(&occupants, staying);
    let first = !allocs.iter().any(|alloc| alloc.is_of(job));
    // One that surges runs beside its slot, and takes it again if its replacement is lost.
    let may_return = |alloc: &Allocation| {
        alloc.surges() && !alloc.terminal() && !alloc.desired_transition.should_migrate()
    };
    work.deferred |= input.deployment.is_none()
        && !work.rollout.proven
        && allocs.iter().any(|alloc| may_return(alloc) && needs_replacing(alloc, job, group));
    work.begin_rollout(&occupants, &outdated, first);
    work.tend_canaries(canaries, &outdated);
    // A slot that an update may take is tended only once it is clear that the update does not.
    let mut is_outdated = vec![false; occupants.len()];
    outdated.iter().for_each(|(index, _)| is_outdated[*index as usize] = true);
    for (index, occupant) in (0..).zip(&occupants).filter(|(index, _)| !is_outdated[*index as usize]) {
        work.tend(index, *occupant, false);
    }
    let room = if work.rollout.advances() { work.rollout.room() } else { 0 };
    let waiting = outdated.split_off(room.min(outdated.len()));
    for (index, alloc) in outdated {
        work.changes.wanted.push(work.instead_of(index, alloc, UPDATED));
        work.changes.updates.destructive_update += 1;
    }
    for (index, _) in waiting {
        work.tend(index, occupants[index as usize], false);
    }
    // `tend` has counted those too that are updated in place.
    let updates = &mut work.changes.updates;
    updates.ignore = updates.ignore.saturating_sub(updates.in_place_update);
    work.changes.wanted.order_by_key(|wanted| wanted.urgency);
    work.changes
}

struct GroupReconciler<'a> {
    input: ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    rollout: Rollout<'a>,
    changes: GroupChanges,
    canaries_max: i64,
    /// An allocation of the new version is healthy.
    trusted: bool,
    /// An allocation has to be replaced, but only when its node has returned or its surge is over.
    deferred: bool,
    in_place: BTreeSet<AllocId>,
}

/// Allocations that an update has to replace, each with its slot's index, in the order in which it does.
type Outdated<'a> = Vec<(u64, &'a Allocation)>;

impl<'a> GroupReconciler<'a> {
    /// Updates in place what can be, and returns the rest of the older versions.
    fn compare_versions(&mut self, occupants: &[Occupant<'a>], staying: &mut Staying<'a>) -> Outdated<'a> {
        let mut outdated = Outdated::new();
        for (index, occupant) in (0..).zip(occupants) {
            let (Occupant::Present(alloc) | Occupant::Away(alloc, _) | Occupant::Awaited(alloc)) = *occupant
            else {
                continue;
            };
            if alloc.is_moving() || self.rollout.deployment_stands() {
                // A surge may be given up, and the allocation then needs an update after all.
                let may_stay = !alloc.desired_transition.should_migrate() && !alloc.is_of(self.job);
                self.deferred |=
                    may_stay && self.input.deployment.is_none() && !staying.admits(self.group, alloc);
                continue;
            }
            if alloc.is_of(self.job) {
                // An earlier deployment of this version has answered for it.
                self.changes.total -= i64::from(!self.rollout.owns(alloc));
                continue;
            }
            let same = alloc.index() == Some(index) && !needs_replacing(alloc, self.job, self.group);
            if same && staying.admits(self.group, alloc) {
                self.changes.in_place.push(alloc.id);
                self.in_place.insert(alloc.id);
            } else if matches!(occupant, Occupant::Awaited(_)) {
                self.deferred = true;
            } else {
                outdated.push((index, alloc));
            }
        }
        self.changes.updates.in_place_update = self.changes.in_place.len() as u64;
        outdated.order_by_key(|(_, alloc)| reliance(alloc));
        outdated
    }

    /// Says whether the changes need a deployment, and with how many canaries. A deployment has canaries from its
    /// beginning or not at all.
    fn begin_rollout(&mut self, occupants: &[Occupant<'a>], outdated: &Outdated<'a>, first: bool) {
        if let Some(progress) = self.rollout.progress {
            self.changes.canaries = progress.desired_canaries;
            return;
        }
        let differs = self.deferred || occupants.iter().any(|occupant| self.needs_update(*occupant));
        // An allocation that is replaced only for its name tries out nothing new.
        let moves = outdated.iter().any(|(index, alloc)| {
            alloc.index() == Some(*index) || needs_replacing(alloc, self.job, self.group)
        });
        let changed = differs || !outdated.is_empty() || !self.changes.in_place.is_empty();
        let begins = first && !self.rollout.proven && self.input.deployment.is_none();
        self.changes.rolls_out = self.rollout.is_paced() && self.group.count > 0 && (begins || changed);
        if self.changes.rolls_out
            && (differs || moves)
            && !self.rollout.proven
            && self.input.deployment.is_none()
        {
            self.changes.canaries = self.canaries_max;
            self.rollout.canarying = self.changes.canaries > 0;
        }
    }

    /// True if the slot has an allocation that this version must replace, or may have one when its turn comes.
    fn needs_update(&self, occupant: Occupant<'a>) -> bool {
        // Until then allocations get successors of their own version, also on nodes that this one excludes.
        let waits = self.rollout.held || self.job.takes_turns() && !self.rollout.proven;
        let (alloc, may_move) = match occupant {
            Occupant::Present(alloc) | Occupant::Failed(alloc) => (alloc, self.rollout.held),
            Occupant::Vacated(alloc) | Occupant::Away(alloc, _) | Occupant::Awaited(alloc) if waits => {
                (alloc, true)
            }
            _ => return false,
        };
        needs_replacing(alloc, self.job, self.group)
            || may_move && has_other_nodes(alloc, self.job, self.group)
    }
}

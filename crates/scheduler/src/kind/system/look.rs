//! Sorts the existing allocations of a system job's group.

use model::alloc::Leaving;
use model::injected_faults::{self, Bug};
use model::{Allocation, JobType, Node, Trigger};

use super::SystemReconciler;
use crate::feasible::in_reach;
use crate::reconcile::canaries::Difference;
use crate::reconcile::presence::Presence;
use crate::reconcile::rollout::reliance;
use crate::reconcile::staying::Staying;

impl<'a> SystemReconciler<'a> {
    pub(super) fn look_at(&mut self, alloc: &'a Allocation, staying: &mut Staying<'a>) {
        let slot = (alloc.node_id, alloc.index().unwrap_or(0));
        let presence = self.changes.follow_node(&self.input, alloc);
        let migrates = presence == Presence::Here && alloc.desired_transition.should_migrate();
        if migrates {
            self.changes.stop_needless(&self.input, alloc, alloc.leaving().unwrap_or(Leaving::Drain));
        }
        if presence == Presence::Gone || migrates {
            self.changes.updates.stop += u64::from(!alloc.terminal() && !migrates);
            // A sysbatch job runs once per version, whether it succeeded or failed.
            let done = alloc.is_last_attempt() || alloc.awaits_rescheduling();
            if self.job.kind == JobType::Sysbatch && alloc.is_of(self.job) && done {
                self.held.insert(slot);
                self.changes.updates.ignore += 1;
            } else if self.before.get(&slot).is_none_or(|other| other.create_index < alloc.create_index) {
                self.before.insert(slot, alloc);
            }
            return;
        }
        let node = self.input.state.node(alloc.node_id).filter(|_| presence == Presence::Here);
        let purged = alloc.job_create_index != self.job.create_index;
        let is_surplus = slot.1 >= self.group.count.unsigned_abs();
        match node {
            _ if is_surplus && self.keeps_surplus && !purged => {}
            _ if is_surplus || purged || !self.held.insert(slot) => {
                self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded)
            }
            None => {
                self.changes.updates.ignore += 1;
                // Its node has returned and will report on it in a moment, so the deployment is not complete without it.
                let back = self.input.state.node(alloc.node_id).is_some_and(|node| node.ready());
                self.changes.total += i64::from(back && (self.rollout.owns(alloc) || !alloc.is_of(self.job)));
                if back && self.rollout.owns(alloc) {
                    self.rollout.note_unproven(Some(alloc));
                }
            }
            Some(node) if !alloc.is_of(self.job) => self.compare(alloc, node, staying),
            Some(node) if !in_reach(self.job, node) => {
                self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded)
            }
            Some(_) => {
                self.changes.updates.ignore += 1;
                if self.rollout.owns(alloc) {
                    self.count_own(alloc);
                }
            }
        }
    }

    fn count_own(&mut self, alloc: &Allocation) {
        self.changes.total += 1;
        self.updated += 1;
        self.canaries += i64::from(alloc.is_canary());
        if !alloc.serves() {
            self.rollout.note_unproven(Some(alloc));
        }
    }

    /// An evaluation replaces a system job's failed allocations, except those that stop a deployment. A blocked one does
    /// not replace those that failed while it waited: each failure frees room and would wake it again.
    pub(super) fn keep_failures(&mut self) {
        let eval = self.input.eval;
        let failures: Vec<_> = self.before.iter().map(|(slot, alloc)| (*slot, *alloc)).collect();
        for (slot, alloc) in failures.into_iter().filter(|(_, alloc)| alloc.awaits_rescheduling()) {
            let forced =
                alloc.desired_transition.force_reschedule == Some(true) || alloc.stopped_by_operator();
            let woke_it =
                eval.triggered_by == Trigger::QueuedAllocs && alloc.modify_index > eval.create_index;
            let updated = !alloc.is_of(self.job) && self.rollout.gate.advances();
            if forced || !(self.rollout.owns(alloc) || woke_it && !updated) || !self.held.insert(slot) {
                continue;
            }
            if self.rollout.owns(alloc) {
                self.count_own(alloc);
            } else if !alloc.is_of(self.job) {
                self.changes.total += 1;
            }
        }
    }

    fn compare(&mut self, alloc: &'a Allocation, node: &Node, staying: &mut Staying<'a>) {
        let rank =
            |alloc: &Allocation| (!alloc.is_canary(), alloc.job.stable, reliance(alloc), alloc.job_version);
        if self.incumbent.is_none_or(|incumbent| rank(incumbent) < rank(alloc)) {
            self.incumbent = Some(alloc);
        }
        if !staying.filter(self.group).node(node) || !staying.properties.take(self.group, alloc) {
            if !injected_faults::is_active(Bug::ExcludedNodeKept) {
                self.excluded.push(alloc);
            }
            return;
        }
        // An ineligible node takes no replacement, so its allocation waits for a later deployment.
        if !node.ready() {
            self.changes.updates.ignore += 1;
            return;
        }
        self.changes.total += 1;
        if matches!(staying.difference(self.group, alloc), Difference::Tasks)
            || !staying.filter(self.group).stays(alloc)
        {
            self.outdated.push(alloc);
        } else if self.rollout.gate.is_halted() {
            self.changes.updates.ignore += 1;
        } else {
            self.updated += 1;
            self.changes.in_place.push(alloc.id);
            self.changes.updates.in_place_update += 1;
            if !alloc.serves() {
                self.rollout.note_unproven(Some(alloc));
            }
        }
    }
}

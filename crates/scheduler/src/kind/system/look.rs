//! Sorts the existing allocations of a system job's group.

use model::alloc::Leaving;
use model::injected_faults::{self, Bug};
use model::{Allocation, JobType, Node, Trigger};
use sorting::SliceOrder;
use state::Gate;

use super::{Survey, is_successor_forced, place_of};
use crate::feasible::in_reach;
use crate::reconcile::canaries::Difference;
use crate::reconcile::place::{Course, NoAttempt, Place};
use crate::reconcile::presence::{self, Presence};
use crate::reconcile::rollout::Rollout;
use crate::reconcile::staying::Staying;

impl<'a> Survey<'a> {
    pub(super) fn look_at(&mut self, alloc: &'a Allocation, staying: &mut Staying<'a>) {
        let slot = (alloc.node_id, alloc.index().unwrap_or(0));
        let presence = self.changes.follow_node(&self.input, alloc);
        let migrates = presence == Presence::Here && alloc.desired_transition.should_migrate();
        if migrates {
            self.changes.stop_needless(&self.input, alloc, alloc.leaving().unwrap_or(Leaving::Drain));
        }
        if presence == Presence::Gone || migrates {
            self.changes.updates.stop += u64::from(!alloc.terminal() && !migrates);
            self.end_wait_for_replacement(alloc, staying);
            // A sysbatch job runs once per version, whether it succeeded or failed.
            let done = alloc.is_last_attempt() || alloc.awaits_rescheduling();
            if self.job.kind == JobType::Sysbatch && alloc.is_of(self.job) && done {
                let has_failed = alloc.awaits_rescheduling();
                let course = if has_failed { Course::GivenUp(NoAttempt::SystemJob) } else { Course::Done };
                self.held.insert(slot);
                self.leave(alloc, course, false);
            } else if self.before.get(&slot).is_none_or(|other| other.create_index < alloc.create_index) {
                self.before.insert(slot, alloc);
            }
            return;
        }
        let node = self.input.state.node(alloc.node_id).filter(|_| presence == Presence::Here);
        let purged = alloc.job_create_index != self.job.create_index;
        let is_surplus = slot.1 >= self.group.count.unsigned_abs();
        match node {
            _ if is_surplus && !purged => self.surplus.push(alloc),
            _ if purged || !self.held.insert(slot) => {
                self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded)
            }
            None => {
                // Its node has returned and will report on it in a moment, so the deployment is not complete without it.
                let back = self.input.state.node(alloc.node_id).is_some_and(|node| node.ready());
                self.changes.total += i64::from(back && (self.outset.owns(alloc) || !alloc.is_of(self.job)));
                self.leave(
                    alloc,
                    presence::wait_for_node(&self.input, alloc),
                    back && self.outset.owns(alloc),
                );
            }
            Some(node) if !alloc.is_of(self.job) => self.compare(alloc, node, staying),
            Some(node) if !in_reach(self.job, node) => {
                self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded)
            }
            Some(_) => {
                let is_unproven = self.outset.owns(alloc) && self.count_own(alloc);
                self.leave(alloc, Course::Serves, is_unproven);
            }
        }
    }

    /// A rolling restart waits for the replacement of an allocation that has failed in its turn. None will come on a
    /// node that the present version excludes.
    fn end_wait_for_replacement(&mut self, alloc: &Allocation, staying: &mut Staying<'a>) {
        if alloc.awaits_rescheduling()
            && alloc.left_bad_turn()
            && self.outset.stored_gate.advances()
            && self.input.state.node(alloc.node_id).is_some_and(|node| !staying.filter(self.group).node(node))
        {
            self.changes.stop(alloc, Leaving::NotNeeded);
        }
    }

    /// Adds the place of an allocation that the plan does not touch.
    fn leave(&mut self, alloc: &Allocation, course: Course, is_unproven: bool) {
        self.changes.updates.ignore += 1;
        self.changes.add(Place { is_unproven, ..place_of(alloc, course) });
    }

    /// Counts an allocation of the deployment, and returns whether it has yet to become healthy.
    fn count_own(&mut self, alloc: &Allocation) -> bool {
        self.changes.total += 1;
        self.updated += 1;
        self.canaries += i64::from(alloc.is_canary());
        !self.outset.is_proven(alloc)
    }

    /// An evaluation replaces a system job's failed allocations, except those that stop a deployment. A blocked one does
    /// not replace those that failed while it waited: each failure frees room and would wake it again.
    pub(super) fn keep_failures(&mut self, staying: &mut Staying<'a>) {
        let eval = self.input.eval;
        let failures: Vec<_> = self.before.iter().map(|(slot, alloc)| (*slot, *alloc)).collect();
        for (slot, alloc) in failures.into_iter().filter(|(_, alloc)| alloc.awaits_rescheduling()) {
            let is_unasked = eval.is_none_or(|eval| {
                eval.triggered_by == Trigger::QueuedAllocs && alloc.modify_index > eval.create_index
            });
            let updated = !alloc.is_of(self.job) && self.outset.stored_gate.advances();
            if is_successor_forced(alloc) || !(self.outset.owns(alloc) || is_unasked && !updated) {
                self.await_node(alloc, staying);
                continue;
            }
            if !self.held.insert(slot) {
                continue;
            }
            let is_own = self.outset.owns(alloc);
            let is_unproven = is_own && self.count_own(alloc);
            self.changes.total += i64::from(!is_own && !alloc.is_of(self.job));
            let is_to_blame = is_own && self.outset.stored_gate == Gate::Failed;
            let why = if is_to_blame { NoAttempt::DeploymentFailed } else { NoAttempt::SystemJob };
            self.changes.add(Place { is_unproven, ..place_of(alloc, Course::GivenUp(why)) });
        }
    }

    /// Keeps the place of a failed allocation that would be replaced if its node took new work.
    fn await_node(&mut self, alloc: &Allocation, staying: &mut Staying<'a>) {
        let slot = (alloc.node_id, alloc.index().unwrap_or(0));
        let is_empty = slot.1 < self.group.count.unsigned_abs() && !self.held.contains(&slot);
        let node = self.input.state.node(alloc.node_id).filter(|node| is_empty && !node.ready());
        // The present version has run there, so a node that has also lost the driver still lacks the allocation.
        if node.is_some_and(|node| alloc.is_of(self.job) || staying.filter(self.group).node(node)) {
            self.changes.add(place_of(alloc, Course::GivenUp(NoAttempt::SystemJob)));
        }
    }

    fn compare(&mut self, alloc: &'a Allocation, node: &Node, staying: &mut Staying<'a>) {
        let rank = |alloc: &Allocation| {
            (
                !alloc.is_canary(),
                self.input.state.revisions(&alloc.job).is_stable(),
                self.outset.reliance(alloc),
                alloc.job_version,
            )
        };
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
            return self.leave(alloc, Course::Serves, false);
        }
        self.changes.total += 1;
        if matches!(staying.difference(self.group, alloc), Difference::Tasks)
            || !staying.filter(self.group).stays(alloc)
        {
            self.outdated.push(alloc);
        } else if self.outset.stored_gate.is_halted() {
            self.leave(alloc, Course::Serves, false);
        } else {
            self.updated += 1;
            match staying.is_paced(&self.outset, alloc) {
                true => self.paced.push(alloc),
                false => self.update_in_place(alloc),
            }
        }
    }

    fn update_in_place(&mut self, alloc: &Allocation) {
        self.changes.update_in_place(alloc);
        self.changes
            .add(Place { is_unproven: !self.outset.is_proven(alloc), ..place_of(alloc, Course::Serves) });
    }

    /// Gives new checks to as many allocations as the replacements have left room for.
    pub(super) fn update_paced(&mut self, rollout: &Rollout<'a>) {
        let outset = self.outset;
        self.paced.order_by_cached_key(|alloc| outset.reliance(alloc));
        let wanted = if rollout.gate.advances() { self.paced.clone() } else { Vec::new() };
        let chosen = self.choose(rollout, &wanted);
        for alloc in std::mem::take(&mut self.paced) {
            match chosen.contains(&alloc.id) {
                true => self.update_in_place(alloc),
                false => self.leave(alloc, Course::Serves, false),
            }
        }
    }
}

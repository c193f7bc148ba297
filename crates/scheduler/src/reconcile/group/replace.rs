//! Decides whether one slot gets a new allocation for another reason than an update, and of which version.

use model::alloc::Leaving;
use model::injected_faults::{self, Bug};
use model::plan::Rescheduled;
use model::{Allocation, ClientStatus, JobType, Trigger};
use state::Gate;

use super::GroupReconciler;
use crate::reconcile::in_place_update::needs_replacing;
use crate::reconcile::reschedule::{self, BATCH_NS, RescheduleTime};
use crate::reconcile::slot::Occupant;
use crate::reconcile::{PlacementRequest, Urgency};

/// How soon an update goes on after an allocation has migrated in its old version.
const AFTER_MIGRATION_NS: i64 = 1_000_000_000;

impl<'a> GroupReconciler<'a> {
    pub(super) fn tend(&mut self, index: u64, occupant: Occupant<'a>, canary: bool) {
        let (last, wanted) = match occupant {
            Occupant::Present(alloc) if alloc.is_moving() && !self.may_stay(alloc) => {
                (Some(alloc), self.migrate(index, alloc))
            }
            Occupant::Present(alloc) | Occupant::Awaited(alloc) => (Some(alloc), None),
            Occupant::Away(alloc, since_ns) => (Some(alloc), self.stand_in(index, alloc, since_ns)),
            Occupant::Failed(alloc) => (Some(alloc), self.reschedule(index, alloc)),
            Occupant::Vacated(alloc) if self.is_interrupted(alloc) => {
                (Some(alloc), self.reschedule(index, alloc))
            }
            Occupant::Vacated(alloc) => {
                let planted = injected_faults::is_active(Bug::VacancyForgotten)
                    && alloc.terminal()
                    && !self.rollout.gate.advances();
                let mut wanted = self.successor(index, alloc);
                // Only the version that is kept after a restore is known to read the data that this one has left.
                wanted.older_version = self.job.kept_version().or(wanted.older_version);
                (Some(alloc), (!planted).then_some(wanted))
            }
            Occupant::Empty => {
                let first = PlacementRequest { index, ..PlacementRequest::default() };
                (None, (canary || self.rollout.gate.fills()).then_some(first))
            }
            Occupant::Finished => (None, None),
        };
        let places_new = wanted.as_ref().is_some_and(|wanted| wanted.older_version.is_none());
        // An update in place must not free the place of a version that has just gone wrong.
        let answers_for = |alloc: &Allocation| self.rollout.owns(alloc) || self.in_place.contains(&alloc.id);
        if places_new || last.is_some_and(|alloc| answers_for(alloc) && !self.is_proven(alloc)) {
            self.rollout.note_unproven(last);
        }
        let updates = &mut self.changes.updates;
        match wanted {
            Some(wanted) if canary => {
                updates.canary += 1;
                self.changes.wanted.push(PlacementRequest { canary, urgency: Urgency::Canary, ..wanted });
            }
            Some(wanted) => {
                updates.place += u64::from(wanted.urgency < Urgency::Update);
                self.changes.wanted.push(wanted);
            }
            None if matches!(occupant, Occupant::Empty) => {}
            None => updates.ignore += 1,
        }
    }

    /// True for a surge whose drain was cancelled, or whose move was planned for an earlier version. The drainer is
    /// about to give it up.
    fn may_stay(&self, alloc: &Allocation) -> bool {
        let is_drained = self.input.state.is_on_draining_node(alloc);
        let is_asked = alloc.asked_move().is_some_and(|asked| asked.job_version == self.job.version);
        !alloc.desired_transition.should_migrate() && !is_asked && !is_drained
    }

    /// A new version of a batch job is new work, whatever became of the old.
    fn is_interrupted(&self, alloc: &Allocation) -> bool {
        alloc.is_of(self.job) && alloc.leaving() == Some(Leaving::Interrupted)
    }

    fn is_proven(&self, alloc: &Allocation) -> bool {
        alloc.serves() && self.input.state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable())
    }

    /// A migration stops the allocation even if its replacement does not fit. It trades a running version only for one
    /// that has been seen to work, because no deployment limits how many migrate.
    fn migrate(&mut self, index: u64, alloc: &Allocation) -> Option<PlacementRequest> {
        // A surging allocation is told to migrate only when its replacement is healthy.
        if let Some(why) = alloc.leaving() {
            self.changes.stop(alloc, why);
        }
        if self.is_interrupted(alloc) {
            self.changes.updates.stop += 1;
            return self.reschedule(index, alloc);
        }
        self.changes.updates.migrate += 1;
        let mut wanted = PlacementRequest { urgency: Urgency::Migration, ..self.successor(index, alloc) };
        wanted.prefer = alloc.asked_move().map(|asked| asked.to).or(wanted.prefer);
        if self.rollout.max_parallel.is_some()
            && !self.trusted
            && needs_replacing(alloc, self.job, self.group)
        {
            wanted.older_version = self.version_of(alloc);
            // The update may have waited for room for this very slot, and then nothing else would take it up again.
            if self.rollout.gate.advances() {
                let at_ns = self.input.now_ns.saturating_add(AFTER_MIGRATION_NS);
                self.changes.look_again(alloc, at_ns, Trigger::DeploymentWatcher);
            }
        }
        let is_over = self.job.kind == JobType::Batch && alloc.is_of(self.job) && alloc.is_cut_off_by_drain();
        (!is_over).then_some(wanted)
    }

    /// An unknown allocation gets a stand-in when it would be rescheduled, had it failed when its node was missed.
    fn stand_in(&mut self, index: u64, alloc: &Allocation, since_ns: i64) -> Option<PlacementRequest> {
        let delay_ns = match reschedule::decide(alloc, since_ns, self.input.now_ns) {
            _ if injected_faults::is_active(Bug::DisconnectIgnoresReschedule) => 0,
            RescheduleTime::Never => return None,
            RescheduleTime::Now(delay_ns) => delay_ns,
            RescheduleTime::At(at_ns, _) => {
                self.changes.look_again(alloc, at_ns, Trigger::MaxDisconnectTimeout);
                return None;
            }
        };
        let rescheduled = Some(Rescheduled { time_ns: self.input.now_ns, delay_ns });
        Some(PlacementRequest { rescheduled, ..self.successor(index, alloc) })
    }

    fn reschedule(&mut self, index: u64, alloc: &Allocation) -> Option<PlacementRequest> {
        // A new version does not wait for the policy of the one that failed, and takes nothing healthy away here.
        if !alloc.is_of(self.job) && self.rollout.gate.fills() {
            return Some(self.update(index, alloc));
        }
        if alloc.stopped_by_operator() && !self.is_interrupted(alloc) {
            return self.migrate(index, alloc);
        }
        let eval = self.input.eval;
        let is_its_turn = alloc.follow_up_eval == eval.id && eval.triggered_by == Trigger::AllocFailure;
        let delay_ns = match reschedule::decide(alloc, reschedule::failed_at(alloc), self.input.now_ns) {
            _ if alloc.desired_transition.force_reschedule == Some(true) => 0,
            // One that was healthy when its deployment failed is not to blame.
            _ if self.rollout.gate == Gate::Failed
                && self.rollout.owns(alloc)
                && alloc.verdict() != Some(true) =>
            {
                return None;
            }
            RescheduleTime::Never => return None,
            RescheduleTime::Now(delay_ns) => delay_ns,
            // One evaluation serves all that are due within a few seconds.
            RescheduleTime::At(at_ns, delay_ns)
                if is_its_turn
                    && (self.is_interrupted(alloc)
                        || at_ns < eval.wait_until_ns.saturating_add(BATCH_NS)) =>
            {
                delay_ns
            }
            RescheduleTime::At(at_ns, _) => {
                self.changes.look_again(alloc, at_ns, Trigger::AllocFailure);
                self.changes.updates.reschedule_later += 1;
                return None;
            }
        };
        self.changes.updates.reschedule_now += 1;
        let rescheduled = Some(Rescheduled { time_ns: self.input.now_ns, delay_ns });
        let instead_of = alloc.awaits_rescheduling().then(|| self.input.stop_of(alloc, Leaving::Rescheduled));
        Some(PlacementRequest { rescheduled, instead_of, ..self.successor(index, alloc) })
    }

    /// An update, which stops `alloc` only if its replacement is placed.
    pub(super) fn update(&mut self, index: u64, alloc: &Allocation) -> PlacementRequest {
        self.changes.updates.destructive_update += 1;
        let instead_of = Some(self.input.stop_of(alloc, Leaving::Update));
        PlacementRequest { instead_of, urgency: Urgency::Update, ..self.successor(index, alloc) }
    }

    /// Unless the version may fill a gap, a successor has the version of its predecessor.
    fn successor(&self, index: u64, alloc: &Allocation) -> PlacementRequest {
        let failed_on = alloc.reschedule_events.iter().map(|event| event.previous_node);
        let failed = alloc.client_status == ClientStatus::Failed;
        PlacementRequest {
            index,
            previous: alloc.id,
            older_version: self.version_of(alloc).filter(|_| !self.rollout.gate.fills()),
            avoid: failed.then_some(alloc.node_id).into_iter().chain(failed_on).collect(),
            prefer: (self.group.ephemeral_disk.sticky || self.group.ephemeral_disk.migrate)
                .then_some(alloc.node_id),
            urgency: Urgency::Replacement,
            ..PlacementRequest::default()
        }
    }

    /// The allocation's version, if that is an older one.
    fn version_of(&self, alloc: &Allocation) -> Option<u64> {
        (!alloc.is_of(self.job)).then_some(alloc.job_version)
    }
}

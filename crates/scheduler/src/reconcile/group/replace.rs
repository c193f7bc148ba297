//! Decides the course of one place apart from an update: whether it gets a new allocation, and of which version.

use model::alloc::Leaving;
use model::injected_faults::{self, Bug};
use model::plan::Rescheduled;
use model::{Allocation, ClientStatus, DesiredStatus, EvalStatus, JobType, Trigger};
use state::Gate;

use super::GroupReconciler;
use crate::reconcile::in_place_update::{has_new_checks, needs_replacing};
use crate::reconcile::place::{Course, NoAttempt, Place, Role, Wait};
use crate::reconcile::reschedule::{self, BATCH_NS, RescheduleTime};
use crate::reconcile::slot::Occupant;
use crate::reconcile::{PlacementRequest, Urgency, presence};

/// How soon an update goes on after an allocation has migrated in its old version.
const AFTER_MIGRATION_NS: i64 = 1_000_000_000;

/// The place for which an allocation is sought.
#[derive(Clone, Copy)]
struct Vacancy {
    index: u64,
    gate: Gate,
}

impl<'a> GroupReconciler<'a> {
    /// Adds a place with its course.
    pub(super) fn tend(&mut self, index: u64, occupant: Occupant<'a>, role: Role) {
        // The surplus is replaced in its own version.
        let gate =
            if role == Role::Surplus { self.rollout.gate.max(Gate::Canaries) } else { self.rollout.gate };
        let last = occupant.outlook().map(|(alloc, _)| alloc);
        let mut place = Place::new(index, role, last, self.course(Vacancy { index, gate }, occupant, role));
        if let Occupant::Finished(alloc) = occupant {
            place.alloc_id = alloc.id;
        }
        let places_new = place.request().is_some_and(|wanted| wanted.older_version.is_none());
        // An update in place must not free the place of a version that has just gone wrong.
        let answers_for = |alloc: &Allocation| {
            self.outset.owns(alloc)
                || self.in_place.contains(&alloc.id)
                || self.outset.inherits_failure(alloc)
        };
        // Until a node that has returned reports, nothing is known to work where its allocation's stand-in has ended.
        let has_lost_stand_in =
            matches!(occupant, Occupant::Awaited(alloc) if !alloc.next_allocation.is_nil());
        place.is_unproven = places_new
            || has_lost_stand_in
            || last.is_some_and(|alloc| answers_for(alloc) && !self.outset.is_proven(alloc));
        // A later deployment of a version does not wait for a place that the version has given up before.
        let is_past = |alloc: &Allocation| {
            self.outset.input.rolled_out && alloc.is_of(self.outset.job) && !self.outset.owns(alloc)
        };
        if let (Role::Counted, Occupant::Failed(alloc), Course::GivenUp(_)) = (role, occupant, &place.course)
        {
            self.changes.total -= i64::from(is_past(alloc));
        }
        // A good version must not fail for a place that an operator keeps empty, nor succeed without any allocation.
        if role == Role::Counted && matches!(place.course, Course::Waits { why: Wait::Held, .. }) {
            // A hold proves nothing, so a version that has gone wrong here takes no further member.
            place.is_unproven = last.is_some_and(|alloc| self.rollout.follows_a_crash(alloc));
            self.changes.total -= i64::from(self.changes.total > 1);
        }
        // An update that has emptied a place has spent its share of the budget there, with or without room.
        let is_emptied_by_update =
            matches!(occupant, Occupant::Vacated(alloc) if alloc.leaving() == Some(Leaving::Update));
        place.lacks_room = place.request().is_some()
            && role == Role::Counted
            && !is_emptied_by_update
            && self.outset.input.eval.is_some()
            && self.outset.finds_no_room(index);
        let updates = &mut self.changes.updates;
        match &mut place.course {
            Course::Starts(wanted) if role == Role::Canary => {
                updates.canary += 1;
                (wanted.canary, wanted.urgency) = (true, Urgency::Canary);
            }
            Course::Starts(wanted) => updates.place += u64::from(wanted.urgency < Urgency::Update),
            _ if matches!(occupant, Occupant::Empty) => {}
            _ => updates.ignore += 1,
        }
        self.changes.add(place);
    }

    fn course(&mut self, at: Vacancy, occupant: Occupant<'a>, role: Role) -> Course {
        let held = Course::Waits { why: Wait::Gate, until_ns: None };
        match occupant {
            Occupant::Present(alloc) | Occupant::Failed(alloc) | Occupant::Vacated(alloc)
                if alloc.is_held() =>
            {
                self.hold(alloc)
            }
            Occupant::Present(alloc) if alloc.is_moving() && !self.may_stay(alloc) => self.migrate(at, alloc),
            Occupant::Present(alloc) if self.homes.has_lost_its_giver(alloc) => {
                let instead_of = Some(self.outset.input.stop_of(alloc, Leaving::NotNeeded));
                Course::starts(PlacementRequest { instead_of, ..self.successor(at, alloc) })
            }
            Occupant::Present(_) => Course::Serves,
            Occupant::Awaited(alloc) => presence::wait_for_node(&self.outset.input, alloc),
            Occupant::Away(alloc, since_ns) => self.stand_in(at, alloc, since_ns),
            Occupant::Failed(alloc) => self.reschedule(at, alloc),
            Occupant::Vacated(alloc) if self.is_interrupted(alloc) => self.reschedule(at, alloc),
            Occupant::Vacated(alloc)
                if injected_faults::is_active(Bug::VacancyForgotten)
                    && alloc.terminal()
                    && !at.gate.advances() =>
            {
                held
            }
            Occupant::Vacated(alloc) => Course::starts(self.successor_on_left_data(at, alloc)),
            Occupant::Empty if role == Role::Canary || at.gate.fills() => {
                Course::starts(PlacementRequest { index: at.index, ..PlacementRequest::default() })
            }
            Occupant::Empty
                if at.gate == Gate::Failed
                    && self.outset.job.is_scaled_after_failure(&self.outset.group.name) =>
            {
                let older_version =
                    self.outset.input.state.revisions(self.outset.job).stable_with(&self.outset.group.name);
                Course::starts(PlacementRequest {
                    index: at.index,
                    older_version,
                    ..PlacementRequest::default()
                })
            }
            Occupant::Empty => held,
            Occupant::Finished(_) => Course::Done,
        }
    }

    fn hold(&mut self, alloc: &Allocation) -> Course {
        // The loss of its node has stopped it in this plan already.
        let is_stopped = self.changes.stops.iter().any(|stop| stop.alloc_id == alloc.id);
        if alloc.desired_status == DesiredStatus::Run && !is_stopped {
            self.changes.stop_needless(&self.outset.input, alloc, Leaving::Operator);
        }
        Course::Waits { why: Wait::Held, until_ns: None }
    }

    /// True for a surge whose drain was cancelled, or whose move was planned for an earlier version. The drainer is
    /// about to give it up.
    fn may_stay(&self, alloc: &Allocation) -> bool {
        let is_drained = self.outset.input.state.is_on_draining_node(alloc);
        let is_asked = alloc.asked_move().is_some_and(|asked| asked.job_version == self.outset.job.version);
        !alloc.desired_transition.should_migrate() && !is_asked && !is_drained
    }

    /// A new version of a batch job is new work, whatever became of the old.
    fn is_interrupted(&self, alloc: &Allocation) -> bool {
        alloc.is_of(self.outset.job) && alloc.leaving() == Some(Leaving::Interrupted)
    }

    /// A migration stops an unprotected allocation even if its replacement does not fit. It trades a running version only
    /// for one that has been seen to work, because no deployment limits how many migrate.
    fn migrate(&mut self, at: Vacancy, alloc: &Allocation) -> Course {
        let (job, group) = (self.outset.job, self.outset.group);
        let input = self.outset.input;
        // The drainer has seen room for a protected allocation, but another job may have taken it since.
        let is_spared = alloc.leaving() == Some(Leaving::Drain) && input.state.is_spared_by_drain(alloc);
        // A surging allocation is told to migrate only when its replacement is healthy.
        if let Some(why) = alloc.leaving().filter(|_| !is_spared) {
            self.changes.stop(alloc, why);
        }
        if self.is_interrupted(alloc) {
            self.changes.updates.stop += 1;
            return self.reschedule(at, alloc);
        }
        self.changes.updates.migrate += 1;
        let mut wanted = PlacementRequest { urgency: Urgency::Migration, ..self.successor(at, alloc) };
        wanted.instead_of = is_spared.then(|| input.stop_of(alloc, Leaving::Drain));
        wanted.prefer = alloc.asked_move().map(|asked| asked.to).or(wanted.prefer);
        let may_break =
            || needs_replacing(alloc, job, group) || !alloc.is_of(job) && has_new_checks(alloc, group);
        // The new version may be the operator's way to give a protected allocation a node.
        let is_stuck = || is_spared && at.gate.advances() && self.outset.finds_no_room(at.index);
        if self.outset.max_parallel.is_some() && !self.trusted && may_break() && !is_stuck() {
            wanted.older_version = self.version_of(alloc);
            // The update may have waited for room for this very place, and then nothing else would take it up again.
            if at.gate.advances() {
                let at_ns = self.outset.input.now_ns.saturating_add(AFTER_MIGRATION_NS);
                self.changes.look_again(alloc.id, at_ns, Trigger::DeploymentWatcher);
            }
        }
        let is_over = job.kind == JobType::Batch && alloc.is_of(job) && alloc.is_cut_off_by_drain();
        if is_over { Course::Done } else { Course::starts(wanted) }
    }

    /// Readers of the table do not know which places lack room, so they take this one to wait for its stand-in. If its
    /// update finds no room either, that wait still has to end with an evaluation.
    pub(super) fn keep_stand_in_timer(&mut self, occupant: Occupant<'a>) {
        let input = self.outset.input;
        if let Occupant::Away(alloc, since_ns) = occupant
            && !input.without_room.is_empty()
            && let RescheduleTime::At(at_ns, _) = reschedule::decide(alloc, since_ns, input.now_ns)
        {
            self.changes.look_again(alloc.id, at_ns, Trigger::MaxDisconnectTimeout);
        }
    }

    /// An unknown allocation gets a stand-in when it would be rescheduled, had it failed when its node was missed.
    fn stand_in(&self, at: Vacancy, alloc: &Allocation, since_ns: i64) -> Course {
        let now_ns = self.outset.input.now_ns;
        let delay_ns = match reschedule::decide(alloc, since_ns, now_ns) {
            _ if injected_faults::is_active(Bug::DisconnectIgnoresReschedule) => 0,
            RescheduleTime::Never(_) => return presence::wait_for_node(&self.outset.input, alloc),
            RescheduleTime::Now(delay_ns) => delay_ns,
            RescheduleTime::At(at_ns, _) => {
                return Course::Waits { why: Wait::StandIn, until_ns: Some(at_ns) };
            }
        };
        let rescheduled = Some(Rescheduled { time_ns: now_ns, delay_ns });
        Course::starts(PlacementRequest { rescheduled, ..self.successor_on_left_data(at, alloc) })
    }

    fn reschedule(&mut self, at: Vacancy, alloc: &Allocation) -> Course {
        let input = self.outset.input;
        // A new version does not wait for the policy of the one that failed, and takes nothing healthy away here.
        if !alloc.is_of(self.outset.job) && at.gate.fills() {
            return Course::starts(self.update(at.index, alloc));
        }
        if alloc.stopped_by_operator() && !self.is_interrupted(alloc) {
            return self.migrate(at, alloc);
        }
        // One that was healthy when its deployment failed is not to blame.
        let is_to_blame = at.gate == Gate::Failed && self.outset.owns(alloc) && alloc.verdict() != Some(true);
        let delay_ns = match reschedule::decide(alloc, reschedule::failed_at(alloc), input.now_ns) {
            _ if alloc.desired_transition.force_reschedule == Some(true) => 0,
            _ if is_to_blame => return Course::GivenUp(NoAttempt::DeploymentFailed),
            RescheduleTime::Never(why) => return Course::GivenUp(why),
            RescheduleTime::Now(delay_ns) => delay_ns,
            RescheduleTime::At(at_ns, delay_ns) => match self.end_of_delay(alloc, at_ns) {
                None => delay_ns,
                until_ns => {
                    self.changes.updates.reschedule_later += 1;
                    return Course::Waits { why: Wait::Delay, until_ns };
                }
            },
        };
        self.changes.updates.reschedule_now += 1;
        let rescheduled = Some(Rescheduled { time_ns: input.now_ns, delay_ns });
        let instead_of = alloc.awaits_rescheduling().then(|| input.stop_of(alloc, Leaving::Rescheduled));
        Course::starts(PlacementRequest { rescheduled, instead_of, ..self.successor_on_left_data(at, alloc) })
    }

    /// One evaluation serves all that are due within a few seconds, so a delay may end before `at_ns`. `None` once that
    /// evaluation is due, even if it finds no room.
    fn end_of_delay(&self, alloc: &Allocation, at_ns: i64) -> Option<i64> {
        let input = self.outset.input;
        let own = input.eval.filter(|eval| eval.id == alloc.follow_up_eval);
        let timer = own.or_else(|| input.state.eval(alloc.follow_up_eval).map(|eval| &**eval));
        let is_served_at =
            |due_ns: i64| self.is_interrupted(alloc) || at_ns < due_ns.saturating_add(BATCH_NS);
        // A collected evaluation has run. The scheduler would set a new timer, but a reader would show this wait for ever.
        let is_collected = timer.is_none() && !alloc.follow_up_eval.is_nil();
        if is_collected && input.eval.is_none() && is_served_at(input.now_ns) {
            return None;
        }
        match timer
            .filter(|eval| eval.triggered_by == Trigger::AllocFailure && is_served_at(eval.wait_until_ns))
        {
            Some(eval) if own.is_some() || eval.wait_until_ns <= input.now_ns => None,
            Some(eval) if eval.status == EvalStatus::Pending => Some(eval.wait_until_ns.min(at_ns)),
            _ => Some(at_ns),
        }
    }

    /// An update, which stops `alloc` only if its replacement is placed.
    pub(super) fn update(&mut self, index: u64, alloc: &Allocation) -> PlacementRequest {
        self.changes.updates.destructive_update += 1;
        let instead_of = Some(self.outset.input.stop_of(alloc, Leaving::Update));
        let at = Vacancy { index, gate: self.rollout.gate };
        PlacementRequest { instead_of, urgency: Urgency::Update, ..self.successor(at, alloc) }
    }

    /// Unless the version may fill a gap, a successor has the version of its predecessor.
    fn successor(&self, at: Vacancy, alloc: &Allocation) -> PlacementRequest {
        let failed_on = alloc.reschedule_events.iter().map(|event| event.previous_node);
        let failed = alloc.client_status == ClientStatus::Failed;
        let disk = &self.outset.group.ephemeral_disk;
        PlacementRequest {
            index: at.index,
            previous: alloc.id,
            older_version: if at.gate.fills() { None } else { self.version_of(alloc) },
            avoid: failed.then_some(alloc.node_id).into_iter().chain(failed_on).collect(),
            prefer: (disk.sticky || disk.migrate || alloc.holding().is_some()).then_some(alloc.node_id),
            urgency: Urgency::Replacement,
            ..PlacementRequest::default()
        }
    }

    /// For an allocation that is gone or out of reach. A newer one may have written its data since a restored backup, and
    /// only the version that is kept after the restore is known to read that.
    fn successor_on_left_data(&self, at: Vacancy, alloc: &Allocation) -> PlacementRequest {
        let wanted = self.successor(at, alloc);
        PlacementRequest { older_version: self.outset.job.kept_version().or(wanted.older_version), ..wanted }
    }

    /// The allocation's version, if that is an older one.
    fn version_of(&self, alloc: &Allocation) -> Option<u64> {
        (!alloc.is_of(self.outset.job)).then_some(alloc.job_version)
    }
}

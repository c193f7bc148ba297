//! Availability for all movers together, judged by what serves: one budget, whole protected groups, and never the last.

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::Leaving;
use model::{AllocId, Allocation, ClientStatus, DeploymentStatus, Job, JobType, NodeId, Plan, TaskGroup};
use state::State;

use super::{
    Checker, Excuse, Place, Version, allocs_of, describe, is_blocked, is_canary, is_forced, is_of,
    is_surplus, is_wanted, place, runs, serves, verdict, version,
};

const PROMISE: &str = "Availability";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mover {
    Update,
    Move,
    Restart,
}

#[derive(Default)]
pub(super) struct Ledger {
    /// The allocations that served when a mover chose them.
    chosen: BTreeMap<AllocId, Mover>,
    /// The places whose serving allocation a mover has taken, and where none has served since.
    taken: BTreeMap<Place, Taken>,
}

struct Taken {
    mover: Mover,
    version: Version,
    alloc: Allocation,
}

impl Checker {
    pub(super) fn updates_keep_the_budget(&mut self, state: &State, plan: &Plan) {
        let stops = |is_update: bool| {
            let own = plan.stops.iter().filter(move |stop| (stop.why == Some(Leaving::Update)) == is_update);
            Vec::from_iter(own.map(|stop| stop.alloc_id))
        };
        let (updated, removed) = (stops(true), stops(false));
        self.judge_stops(state, Mover::Update, &updated, &removed);
        let Some(job) = state.job(&plan.job).filter(|job| job.kind == JobType::Service) else { return };
        for first in updated.iter().filter_map(|id| state.alloc(*id)).filter(|alloc| serves(state, alloc)) {
            let is_passed_over = |other: &Allocation| {
                other.task_group == first.task_group
                    && runs(state, other)
                    && !(serves(state, other) || is_of(job, other) || is_canary(other) || other.is_moving())
                    && other.next_allocation.is_nil()
                    && !(updated.contains(&other.id) || removed.contains(&other.id))
                    && plan.in_place.iter().all(|own| own.alloc_id != other.id)
                    && !has_namesake(state, other)
            };
            // With a higher limit, the other may have been chosen too, and have found no room.
            if job.group(&first.task_group).is_some_and(|group| limit(group, Mover::Update) == 1)
                && allocs_of(state, job.key()).any(|other| is_passed_over(other))
            {
                self.broken(PROMISE, "an update passes over one that does not serve", describe(first));
            }
        }
    }

    /// Judges the allocations that a drain or a rebalancing begins to move, or that go on without their surge.
    pub(crate) fn moves_keep_the_budget(&mut self, state: &State, ids: &[AllocId], now_ns: i64) {
        let is_paced = |alloc: &Allocation| {
            let drain = state.node(alloc.node_id).and_then(|node| node.drain.as_ref());
            let is_spared = drain.is_some_and(|drain| drain.deadline_ns >= 0) && super::is_protected(alloc);
            alloc.job.kind == JobType::Service
                && !alloc.desired_transition.should_migrate()
                && (is_spared
                    || !Excuse::ForcedDrain.covers(drain.is_some_and(|drain| is_forced(drain, now_ns))))
                && (alloc.surges() || !state.job(&alloc.job_key()).is_some_and(|job| will_surge(job, alloc)))
        };
        self.budget.chosen.retain(|id, _| !ids.contains(id));
        let paced = Vec::from_iter(
            ids.iter().copied().filter(|id| state.alloc(*id).is_some_and(|alloc| is_paced(alloc))),
        );
        self.judge_stops(state, Mover::Move, &paced, &[]);
    }

    /// Judges a mover's choice by the state that it was made from. The same decision `removed` others for good.
    pub(crate) fn judge_stops(&mut self, state: &State, mover: Mover, ids: &[AllocId], removed: &[AllocId]) {
        for alloc in ids.iter().filter_map(|id| state.alloc(*id)) {
            self.budget.chosen.remove(&alloc.id);
            let Some(job) =
                state.job(&alloc.job_key()).filter(|job| job.create_index == alloc.job_create_index)
            else {
                continue;
            };
            let Some(group) = job.group(&alloc.task_group) else { continue };
            if !serves(state, alloc)
                || is_canary(alloc)
                || alloc.restart().has_turn()
                || has_namesake(state, alloc)
            {
                continue;
            }
            if limit(group, mover) == i64::MAX || Excuse::Overruled.covers(job.excused.is_some()) {
                continue;
            }
            self.budget.chosen.insert(alloc.id, mover);
            let own = || {
                allocs_of(state, job.key())
                    .filter(|other| other.task_group == group.name && !is_canary(other))
            };
            let stays = |other: &Allocation| {
                serves(state, other) && !ids.contains(&other.id) && !removed.contains(&other.id)
            };
            let is_member = |other: &Allocation| {
                !removed.contains(&other.id)
                    && (is_wanted(other)
                        || super::leaves_failed_place(state, other)
                        || other.is_held() && keeps_its_place(state, other))
                    && other.job_create_index == job.create_index
            };
            let names = |holds: &dyn Fn(&Allocation) -> bool| {
                own().filter(|other| holds(other)).map(|other| &other.name).collect::<BTreeSet<_>>().len()
                    as i64
            };
            let (size, serving) = (names(&is_member).min(group.count), names(&stays));
            if job.kind != JobType::Service {
                continue;
            } else if serving == 0 && size > limit(group, mover) {
                self.broken(PROMISE, "the last allocation that serves is stopped", describe(alloc));
            } else if group.protected && size - serving > largest_limit(group) {
                self.broken(
                    PROMISE,
                    "a protected group loses a member while others do not serve",
                    describe(alloc),
                );
            }
        }
    }

    pub(super) fn note_taken(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
    ) -> bool {
        let Some((before, mover)) = before.zip(self.budget.chosen.get(&alloc.id).copied()) else {
            return false;
        };
        let is_taken = match mover {
            Mover::Update => is_wanted(before) && alloc.leaving() == Some(Leaving::Update),
            Mover::Move => {
                !before.desired_transition.should_migrate()
                    && matches!(alloc.leaving(), Some(Leaving::Drain | Leaving::Rebalance))
            }
            Mover::Restart => before.restart().granted < alloc.restart().granted,
        };
        let job = state.job(&alloc.job_key()).filter(|_| is_taken && is_wanted(before));
        if let Some(job) = job {
            self.budget.chosen.remove(&alloc.id);
            self.budget
                .taken
                .insert(place(alloc), Taken { mover, version: version(job), alloc: alloc.clone() });
        }
        job.is_some()
    }

    /// After each command, because two movers may have decided from one state. `has_grown` says that it took a place.
    pub(super) fn count_taken(&mut self, state: &State, has_grown: bool) {
        let mut taken = std::mem::take(&mut self.budget.taken);
        taken.retain(|at, taken| self.is_still_taken(state, at, taken));
        for last in taken.values().filter(|taken| has_grown && taken.alloc.modify_index == state.index()) {
            let Some(group) =
                state.job(&last.alloc.job_key()).and_then(|job| job.group(&last.alloc.task_group))
            else {
                continue;
            };
            let of_group = || {
                taken
                    .values()
                    .filter(|other| other.version == last.version && other.alloc.task_group == group.name)
            };
            let limits = of_group().map(|other| limit(group, other.mover));
            let moved = of_group().filter(|other| other.mover == Mover::Move).count() as i64;
            if of_group().count() as i64 > largest_limit(group).max(limits.max().unwrap_or(0)) {
                self.broken(
                    PROMISE,
                    "the movers together take more than the larger limit",
                    describe(&last.alloc),
                );
            } else if last.mover == Mover::Move && moved > limit(group, Mover::Move) {
                self.broken(PROMISE, "moves take more than max_parallel", describe(&last.alloc));
            }
        }
        self.budget.taken = taken;
    }

    fn is_still_taken(&self, state: &State, at: &Place, taken: &Taken) -> bool {
        let Some(job) = state.job(&taken.alloc.job_key()).filter(|job| version(job) == taken.version) else {
            return false;
        };
        let since = || {
            let own = allocs_of(state, job.key()).filter(|alloc| place(alloc) == *at);
            own.filter(|alloc| alloc.create_index >= taken.alloc.create_index)
        };
        let is_back = |alloc: &Allocation| {
            serves(state, alloc) && !alloc.desired_transition.should_migrate() && !alloc.restart().has_turn()
        };
        let is_replaced =
            || since().any(|alloc| is_wanted(alloc) && !alloc.desired_transition.should_migrate());
        // From then on, something else than the mover keeps the place empty.
        let has_accident = |alloc: &Allocation| {
            matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown)
                || matches!(
                    alloc.leaving(),
                    Some(Leaving::Operator | Leaving::Preempted | Leaving::NotNeeded)
                )
                || at.1 != NodeId::NIL && !state.node(at.1).is_some_and(|node| node.ready())
        };
        let went_wrong =
            |alloc: &Allocation| verdict(alloc) == Some(false) || alloc.client_status == ClientStatus::Failed;
        let is_movers = match taken.mover {
            Mover::Update => self
                .deployments_of(job)
                .any(|own| own.status.active() || own.status == DeploymentStatus::Failed),
            // `availability.rs` follows a drain whose replacement has gone wrong.
            Mover::Move => !since()
                .any(|alloc| alloc.id != taken.alloc.id && (went_wrong(alloc) || verdict(alloc).is_some())),
            Mover::Restart => since()
                .any(|alloc| is_wanted(alloc) && (alloc.restart().has_turn() || alloc.restart().suspect)),
        };
        is_movers
            && !is_surplus(job, &taken.alloc)
            && !allocs_of(state, job.key()).any(|alloc| place(alloc) == *at && is_back(alloc))
            && !since().any(|alloc| has_accident(alloc))
            && (is_replaced() || !Excuse::PlaceWithoutNode.covers(is_blocked(state, job)))
    }
}

impl Ledger {
    /// A restore goes back behind what was taken.
    pub(super) fn forget(&mut self) {
        *self = Ledger::default();
    }
}

/// True if another allocation fills the same place, such as a promoted canary or the relief of a surge.
fn has_namesake(state: &State, alloc: &Allocation) -> bool {
    let mut others = allocs_of(state, alloc.job_key()).filter(|other| other.id != alloc.id);
    others.any(|other| place(other) == place(alloc) && is_wanted(other) && !is_canary(other))
}

/// False once a lower count has removed the place of this stopped allocation, even if a higher one has followed.
fn keeps_its_place(state: &State, alloc: &Allocation) -> bool {
    let versions = state.job_versions(&alloc.job_key());
    let later = versions.iter().take_while(|job| job.job_modify_index > alloc.alloc_modify_index).count();
    // The version at the time of its stop may have kept it only until a promotion.
    let since = if later == 0 { &[] } else { &versions[..versions.len().min(later + 1)] };
    !since.iter().any(|job| is_surplus(job, alloc))
}

fn will_surge(job: &Job, alloc: &Allocation) -> bool {
    verdict(alloc) != Some(false) && job.group(&alloc.task_group).is_some_and(super::moves::can_surge)
}

fn limit(group: &TaskGroup, mover: Mover) -> i64 {
    match (mover, group.update.as_ref().map(|update| update.max_parallel)) {
        (Mover::Move, _) => group.migrate.as_ref().map_or(1, |migrate| migrate.max_parallel),
        (_, Some(0)) | (Mover::Update, None) => i64::MAX,
        (_, most) => most.unwrap_or(1),
    }
}

fn largest_limit(group: &TaskGroup) -> i64 {
    limit(group, Mover::Move).max(limit(group, Mover::Restart))
}

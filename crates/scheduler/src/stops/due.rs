//! The next stops of a job's moves and rolling restarts. The leader carries them out, and the explanations read them.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::job::MigrateStrategy;
use model::{AllocId, Allocation, ClientStatus, Job, JobType};
use state::State;

use super::members::{Roll, stays};
use super::move_health::health_for_move;
use super::{Budget, Candidate, Mover, StopWait, put_in_order};
use crate::explain::quota_against;
use crate::places::{Place, Places};

#[derive(Debug, Default)]
pub struct NextStops<'a> {
    /// The allocations that begin to leave their nodes.
    pub moves: Vec<&'a Allocation>,
    /// The surging ones that stop first after all, because their quota has no room for a replacement beside them.
    pub without_surge: Vec<AllocId>,
    /// The allocations that get their turn in a rolling restart.
    pub restarts: Vec<AllocId>,
    pub waits: Vec<StopWait>,
}

/// Decides at this time, ns since 1970. `allocs` are all of the job's, and `may_move` says which of them should leave.
pub fn next_stops<'a>(
    state: &'a State,
    job: &'a Job,
    allocs: &[&'a Arc<Allocation>],
    may_move: &dyn Fn(&Allocation) -> bool,
    now_ns: i64,
) -> NextStops<'a> {
    let mut by_group = BTreeMap::<&str, Vec<_>>::new();
    for chunk in allocs.chunk_by(|one, next| one.task_group == next.task_group) {
        by_group.entry(&chunk[0].task_group).or_default().extend_from_slice(chunk);
    }
    let rounds = if state.has_open_round(&job.key()) { state.rounds(job) } else { BTreeMap::new() };
    let places = LazyCell::new(|| Places::at(state, job, now_ns));
    let mut next = NextStops::default();
    for (group, allocs) in by_group.iter().filter_map(|(name, allocs)| Some((job.group(name)?, allocs))) {
        let roll = Roll { state, job, group, allocs, now_ns, is_evaluated: false };
        let budget = LazyCell::new(|| roll.budget(places.of_group(&group.name)));
        let moves =
            if job.kind == JobType::Service { moves(roll, may_move, &mut next.moves) } else { Vec::new() };
        if !moves.is_empty() {
            let choice = budget.choose(Mover::Move, &moves);
            next.waits.extend(choice.wait);
            for alloc in &choice.chosen {
                if alloc.surges() { next.without_surge.push(alloc.id) } else { next.moves.push(alloc) }
            }
            // The restarts have to see what these moves have taken.
            if !choice.chosen.is_empty() {
                continue;
            }
        }
        let due = rounds.get(group.name.as_str()).into_iter().flat_map(|round| round.due());
        let mut restarts = Vec::from_iter(due.map(|alloc| Candidate::of(state, alloc)));
        if !restarts.is_empty() {
            put_in_order(&mut restarts);
            let choice = budget.choose(Mover::Restart, &restarts);
            next.restarts.extend(choice.chosen.iter().map(|alloc| alloc.id));
            next.waits.extend(choice.wait);
        }
    }
    next
}

impl<'r, 'a> Roll<'r, 'a> {
    /// The budget for all but the scheduler. The places show the update's next step too, so the update comes first.
    pub(crate) fn budget(self, places: &[Place]) -> Budget<'r, 'a> {
        let is_updating =
            self.state.open_deployment(self.job).is_some() || places.iter().any(Place::is_updated_now);
        Budget::new(self, places.iter(), is_updating)
    }
}

/// The candidates for a move, in their order. Those that need no turn are added to `at_once`.
fn moves<'a>(
    roll: Roll<'_, 'a>,
    may_move: &dyn Fn(&Allocation) -> bool,
    at_once: &mut Vec<&'a Allocation>,
) -> Vec<Candidate<'a>> {
    let Roll { state, job, group, allocs, now_ns, .. } = roll;
    let migrate = group.migrate.clone().unwrap_or_else(MigrateStrategy::default_service);
    let lacks_quota = LazyCell::new(|| quota_against(state, job, group).is_some());
    let mut candidates = Vec::new();
    for alloc in allocs.iter().map(|alloc| &***alloc).filter(|alloc| stays(alloc)) {
        if alloc.surges() {
            if state.relief_of(alloc).is_none() && *lacks_quota && may_move(alloc) {
                // The owner has asked that no move interrupts the service.
                candidates.push(Candidate { needs_another: true, ..for_move(roll, alloc) });
            }
            continue;
        }
        if !may_move(alloc) {
            continue;
        }
        match alloc.client_status {
            ClientStatus::Running if !alloc.is_canary() => {
                if health_for_move(state, alloc, &migrate, now_ns).is_some() {
                    candidates.push(Candidate { surges: alloc.would_surge(job), ..for_move(roll, alloc) });
                }
            }
            ClientStatus::Pending if alloc.has_begun() && !alloc.is_canary() => {
                candidates.push(for_move(roll, alloc))
            }
            // Nothing runs that the service could rely on.
            _ => at_once.push(alloc),
        }
    }
    put_in_order(&mut candidates);
    candidates
}

fn for_move<'a>(roll: Roll<'_, 'a>, alloc: &'a Allocation) -> Candidate<'a> {
    let is_unprotected = roll.group.protected
        && roll.state.is_on_draining_node(alloc)
        && !roll.state.is_spared_by_drain(alloc);
    Candidate { is_unprotected, ..Candidate::of(roll.state, alloc) }
}

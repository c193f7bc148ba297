//! Finds every sign that a job does not do its work. The leader makes a condition of one that lasts.

use std::collections::{BTreeMap, BTreeSet};

use model::condition::ConditionKind;
use model::{Allocation, ClientStatus, Job, NodeId, TaskGroup};
use state::State;

use super::defect::{Defect, missing_data};
use super::{Health, history, reason};
use crate::places::{Course, Place, Places, Role, Wait};

/// How long a sign may last before it needs attention. Most starts, restarts and replacements take less.
pub const PATIENCE_NS: i64 = 30_000_000_000;
/// The default of `healthy_deadline`, for allocations that have none.
const START_NS: i64 = 300_000_000_000;

/// A group's position in its job, the index in a name, and the node for a job that runs on every node.
pub type PlaceKey = (usize, u64, NodeId);

pub struct Sign<'a> {
    pub kind: ConditionKind,
    /// Each place has its own time, so that the gaps of a long update do not add up. `None` for the whole subject.
    pub place: Option<PlaceKey>,
    pub patience_ns: i64,
    /// Whole sentences. Of a large job's signs, only one is put into words.
    pub reason: Box<dyn Fn() -> String + 'a>,
}

impl Sign<'_> {
    pub fn new(kind: ConditionKind, patience_ns: i64, reason: String) -> Self {
        Sign { kind, place: None, patience_ns, reason: Box::new(move || reason.clone()) }
    }
}

/// The signs of a job at this time, ns since 1970. `None` if the job is not meant to do anything.
pub fn signs<'a>(state: &'a State, job: &'a Job, now_ns: i64) -> Option<Vec<Sign<'a>>> {
    let key = job.key();
    let mut signs = Vec::new();
    match Health::evident(state, job, state.job_summary(&key)?) {
        Health::Needs(kind) => {
            let reason = Box::new(move || reason::of_evident(state, job, kind));
            signs.push(Sign { kind, place: None, patience_ns: PATIENCE_NS, reason });
        }
        health if health.is_at_rest() => return None,
        _ => {}
    }
    if job.stop || job.launches_children() {
        signs.extend(history::of_schedule(state, job).map(|(kind, reason)| Sign::new(kind, 0, reason)));
        return Some(signs);
    }
    let live = || {
        state
            .allocs_of_job(&key)
            .filter(|alloc| !alloc.terminal() && alloc.client_status != ClientStatus::Unknown)
    };
    let crash_loop = live().find_map(|alloc| history::crash_loop(state, alloc, now_ns));
    signs.extend(crash_loop.map(|reason| Sign::new(ConditionKind::CrashLoop, 0, reason)));
    let missing = live().find_map(|alloc| missing_data(alloc));
    signs.extend(missing.map(|reason| Sign::new(ConditionKind::CannotStart, 0, reason)));
    add_gaps(state, job, now_ns, &mut signs);
    Some(signs)
}

/// Adds a sign for each place of the scheduler's table in which nothing works.
fn add_gaps<'a>(state: &'a State, job: &'a Job, now_ns: i64, signs: &mut Vec<Sign<'a>>) {
    let everywhere = job.kind.runs_on_every_node();
    let position = |alloc: &Allocation| {
        (alloc.index().unwrap_or(0), if everywhere { alloc.node_id } else { NodeId::NIL })
    };
    let mut working: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
    let mut all_work = true;
    // A closed gate is as the job has asked, unless something is wrong with its update.
    let is_stuck =
        !signs.is_empty() || state.open_deployment(job).is_some_and(model::Deployment::has_unhealthy);
    for alloc in state.allocs_of_job(&job.key()).filter(|alloc| !alloc.terminal()) {
        match Defect::of(state, alloc) {
            // A canary often gets no requests, so it does not stand in for the allocation beside it.
            None if alloc.is_canary() && !everywhere => {}
            None => working.entry(&alloc.task_group).or_default().extend([position(alloc)]),
            Some(_) => all_work = false,
        }
    }
    let places = std::cell::LazyCell::new(|| Places::at(state, job, now_ns));
    for (number, group) in job.task_groups.iter().enumerate() {
        let working = working.remove(group.name.as_str()).unwrap_or_default();
        // The table costs more than all else here, and most jobs do not need it.
        let has_count = !everywhere && !job.kind.runs_to_completion();
        let is_whole = if has_count { working.len() as i64 >= group.count } else { all_work };
        if is_whole {
            continue;
        }
        for place in places.of_group(&group.name).iter().filter(|place| is_owed(place, is_stuck)) {
            let alloc = state.alloc(place.alloc_id).map(|alloc| &**alloc);
            let (index, node) = alloc.map_or((place.index, NodeId::NIL), position);
            // Whether other jobs than services lack an allocation is evident from their evaluations.
            if working.contains(&(index, node)) || !has_count && alloc.is_none_or(Allocation::terminal) {
                continue;
            }
            let sign = match alloc {
                Some(alloc) => of_alloc(state, group, alloc, !working.is_empty()),
                None => Some(Sign {
                    kind: ConditionKind::NotRunning,
                    place: None,
                    patience_ns: PATIENCE_NS,
                    reason: Box::new(move || reason::of_empty_place(state, job, group)),
                }),
            };
            signs.extend(sign.map(|sign| Sign { place: Some((number, index, node)), ..sign }));
        }
    }
}

fn is_owed(place: &Place, is_stuck: bool) -> bool {
    let is_gated = matches!(place.course, Course::Waits { why: Wait::Gate, .. });
    place.role == Role::Counted && place.course != Course::Done && (is_stuck || !is_gated)
}

fn of_alloc<'a>(
    state: &'a State,
    group: &TaskGroup,
    alloc: &'a Allocation,
    others_work: bool,
) -> Option<Sign<'a>> {
    let defect = Defect::of(state, alloc)?;
    let kind = defect.kind();
    let patience_ns = match kind {
        ConditionKind::CannotStart | ConditionKind::Unknown => PATIENCE_NS,
        // A prestart task may be most of the work.
        _ if alloc.job.kind.runs_to_completion() && alloc.client_status == ClientStatus::Running => {
            return None;
        }
        _ if alloc.job.kind.runs_to_completion() => START_NS,
        _ if others_work => planned_start_ns(state, group, alloc).unwrap_or(0).max(PATIENCE_NS),
        _ => PATIENCE_NS,
    };
    Some(Sign { kind, place: None, patience_ns, reason: Box::new(move || defect.reason(state, alloc)) })
}

/// The time that an update, a move or a rolling restart gives this allocation to become healthy.
fn planned_start_ns(state: &State, group: &TaskGroup, alloc: &Allocation) -> Option<i64> {
    let is_new = !alloc.terminal() && alloc.verdict().is_none();
    let is_deployed =
        state.deployment(alloc.deployment_id).is_some_and(|deployment| deployment.status.active());
    if is_new && is_deployed || alloc.restart().has_turn() {
        return Some(group.update.as_ref().map_or(START_NS, |update| update.healthy_deadline_ns));
    }
    let has_moved = is_new && state.alloc(alloc.previous_allocation).is_some_and(|before| before.is_moving());
    has_moved.then_some(group.migrate.as_ref()?.healthy_deadline_ns)
}

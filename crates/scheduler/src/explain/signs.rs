//! Finds every sign that a job does not do its work. The leader makes a condition of one that lasts.

use std::collections::BTreeMap;

use model::condition::{Clears, ConditionKind, Delay};
use model::{
    Allocation, ClientStatus, Deployment, DeploymentStatus, FeatureLevel, Job, JobStatus, JobType, NodeId,
    TaskGroup,
};
use state::State;

use super::defect::{Defect, failing_upstreams, lost_disk, missing_data, unkept_files};
use super::{Health, history, oom_kills, reason};
use crate::kind::system::is_successor_forced;
use crate::places::{Course, Place, Places, Role, Wait};

/// How long a sign may last before it needs attention. Most starts, restarts and replacements take less.
pub const PATIENCE_NS: i64 = 30_000_000_000;
/// The default of `healthy_deadline`, for allocations that have none.
const START_NS: i64 = 300_000_000_000;

/// Signs with the same timer add up towards their patience.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    Kind(ConditionKind),
    /// What is evident about a job. One fault often passes through several kinds.
    Job,
    /// What an operator has planned, in all its phases.
    Maintenance,
    /// A group's position in its job, the index in a name, and the node for a job that runs on every node. Each place
    /// has its own, so that the gaps of a long update do not add up.
    Place(usize, u64, NodeId),
}

/// Whether a sign shows that its job lacks an allocation that works.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    #[default]
    None,
    /// The allocation is starting, and still has the time for that.
    Planned,
    Unplanned,
}

impl Gap {
    fn of_kind(kind: ConditionKind) -> Gap {
        use ConditionKind::{AwaitsDisk, CrashLoop, Degraded, Failed, Restarting, Unplaced, WaitsForVolume};
        match kind {
            AwaitsDisk | CrashLoop | Degraded | Failed | Restarting | Unplaced | WaitsForVolume => {
                Gap::Unplanned
            }
            _ => Gap::None,
        }
    }
}

pub struct Sign<'a> {
    pub kind: ConditionKind,
    pub gap: Gap,
    pub timer: Timer,
    pub patience_ns: i64,
    /// See [`model::condition::Condition::occurrence`].
    pub occurrence: u64,
    /// Whole sentences. Of a large job's signs, only one of each kind is put into words.
    pub reason: Box<dyn Fn() -> String + 'a>,
}

impl<'a> Sign<'a> {
    pub fn new(kind: ConditionKind, reason: String) -> Self {
        Sign::lazy(kind, move || reason.clone())
    }

    fn lazy(kind: ConditionKind, reason: impl Fn() -> String + 'a) -> Self {
        let patience_ns = if kind.policy().delay == Delay::Certain { 0 } else { PATIENCE_NS };
        let gap = Gap::of_kind(kind);
        Sign { kind, gap, timer: Timer::Kind(kind), patience_ns, occurrence: 0, reason: Box::new(reason) }
    }
}

/// The signs of a job at this time, ns since 1970. `None` if the job is not meant to do anything.
pub fn signs<'a>(state: &'a State, job: &'a Job, now_ns: i64) -> Option<Vec<Sign<'a>>> {
    let key = job.key();
    let mut signs = Vec::new();
    let health = Health::evident(state, job, state.job_summary(&key)?);
    if health.is_at_rest() || history::is_superseded(state, job) {
        return None;
    }
    for kind in health.kinds(state, job) {
        let has_ended =
            kind == ConditionKind::Failed && job.kind.runs_to_completion() && job.status == JobStatus::Dead;
        let is_past = has_ended || kind.policy().clears == Clears::OrAcknowledged;
        if kind == ConditionKind::Maintenance {
            let reason = move || reason::planned(state, job).join(" ");
            // With the timer of the job, the time of the maintenance would count for the start that follows it.
            signs.push(Sign { timer: Timer::Kind(kind), ..Sign::lazy(kind, reason) });
            signs.push(Sign::lazy(ConditionKind::Stalled, reason).when_overdue());
            continue;
        }
        signs.push(Sign {
            timer: Timer::Job,
            occurrence: if is_past { job.job_modify_index } else { 0 },
            ..Sign::lazy(kind, move || reason::of_evident(state, job, kind))
        });
    }
    if job.stop || job.launches_children() {
        signs.extend(history::of_schedule(state, job));
        return Some(signs);
    }
    let allocs: Vec<&Allocation> = state.allocs_of_job(&key).map(|alloc| &**alloc).collect();
    let live = || {
        allocs
            .iter()
            .copied()
            .filter(|alloc| !alloc.terminal() && alloc.client_status != ClientStatus::Unknown)
    };
    let crash_loop = live().find_map(|alloc| history::crash_loop(state, alloc, now_ns));
    signs.extend(crash_loop.map(|reason| Sign::new(ConditionKind::CrashLoop, reason)));
    let missing = live().find_map(missing_data);
    signs.extend(
        missing.map(|reason| Sign { patience_ns: 0, ..Sign::new(ConditionKind::CannotStart, reason) }),
    );
    let disk_wait = live()
        .filter(|alloc| alloc.files.is_some())
        .find_map(|alloc| super::homes::disk_wait(state, job, alloc));
    signs.extend(
        disk_wait.map(|reason| Sign { patience_ns: 0, ..Sign::new(ConditionKind::AwaitsDisk, reason) }),
    );
    add_gaps(state, job, &allocs, now_ns, &mut signs);
    if job.mesh_services().next().is_some() {
        let failing = failing_upstreams(live());
        signs.extend(failing.map(|reason| Sign::new(ConditionKind::UpstreamFails, reason)));
    }
    signs.extend(oom_kills::sign(state, job, &allocs, now_ns));
    let of_newest = |kind, find: fn(&Allocation) -> Option<String>| {
        let (occurrence, reason) =
            live().filter_map(|alloc| Some((alloc.create_index, find(alloc)?))).max()?;
        Some(Sign { patience_ns: 0, occurrence, ..Sign::new(kind, reason) })
    };
    signs.extend(of_newest(ConditionKind::DiskLost, lost_disk));
    // Nodes report such files only for groups with data, so the events of other jobs need no search.
    let has_data = || live().next().is_some() && job.task_groups.iter().any(|group| !group.data().is_empty());
    // A server of the previous release cannot store this kind.
    if state.feature_level() >= FeatureLevel::RELEASE_0_7 && has_data() {
        signs.extend(of_newest(ConditionKind::FilesUnkept, unkept_files));
    }
    Some(signs)
}

/// Adds a sign for each place of the scheduler's table in which nothing works. `allocs` are the job's, by id.
fn add_gaps<'a>(
    state: &'a State,
    job: &'a Job,
    allocs: &[&'a Allocation],
    now_ns: i64,
    signs: &mut Vec<Sign<'a>>,
) {
    let everywhere = job.kind.runs_on_every_node();
    let position = |alloc: &Allocation| {
        (alloc.index().unwrap_or(0), if everywhere { alloc.node_id } else { NodeId::NIL })
    };
    let mut working: BTreeMap<&str, Vec<_>> = BTreeMap::new();
    let mut all_work = true;
    // A closed gate is as the job has asked, unless something is wrong with its update or was with the last.
    let is_planned =
        |sign: &Sign<'_>| sign.timer == Timer::Maintenance || sign.kind == ConditionKind::Maintenance;
    let has_plan = signs.iter().any(is_planned);
    let is_stuck = !signs.iter().all(is_planned)
        || state
            .open_deployment(job)
            .is_some_and(|open| open.has_unhealthy() || follows_a_failure(state, open));
    for alloc in allocs.iter().filter(|alloc| !alloc.terminal()) {
        match Defect::of(state, alloc) {
            // A canary often gets no requests, so it does not stand in for the allocation beside it.
            None if alloc.is_canary() && !everywhere => {}
            None => working.entry(&alloc.task_group).or_default().push(position(alloc)),
            Some(_) => all_work = false,
        }
    }
    all_work &= !allocs.iter().any(|alloc| has_left_unseen_gap(job, alloc));
    let places = std::cell::LazyCell::new(|| Places::at(state, job, now_ns));
    for (number, group) in job.task_groups.iter().enumerate() {
        let mut working = working.remove(group.name.as_str()).unwrap_or_default();
        working.sort_unstable();
        working.dedup();
        // The table costs more than all else here, and most jobs do not need it.
        let has_count = !everywhere && !job.kind.runs_to_completion();
        let is_whole = if has_count { working.len() as i64 >= group.count } else { all_work };
        if is_whole {
            continue;
        }
        for place in places.of_group(&group.name).iter().filter(|place| is_owed(place, is_stuck)) {
            let alloc =
                allocs.binary_search_by_key(&place.alloc_id, |alloc| alloc.id).ok().map(|at| allocs[at]);
            let (index, node) = alloc.map_or((place.index, NodeId::NIL), position);
            // Whether other jobs than services lack an allocation is mostly evident from their evaluations.
            let is_evident = |alloc: &Allocation| alloc.terminal() && !has_left_unseen_gap(job, alloc);
            if working.binary_search(&(index, node)).is_ok() || !has_count && alloc.is_none_or(is_evident) {
                continue;
            }
            let sign = match alloc {
                Some(alloc) if has_plan && super::maintenance::planned_gap(state, alloc).is_some() => None,
                Some(alloc) if super::maintenance::is_shutting_down(state, alloc) => None,
                Some(alloc) => of_alloc(state, group, alloc, !working.is_empty()),
                None => Some(Sign {
                    gap: Gap::Unplanned,
                    ..Sign::lazy(ConditionKind::NotRunning, move || reason::of_empty_place(state, job, group))
                }),
            };
            signs.extend(sign.map(|sign| Sign { timer: Timer::Place(number, index, node), ..sign }));
        }
    }
}

/// True if an operator has asked to replace a system job's allocation, and none follows. No evaluation shows that gap.
fn has_left_unseen_gap(job: &Job, alloc: &Allocation) -> bool {
    job.kind == JobType::System
        && alloc.terminal()
        && alloc.next_allocation.is_nil()
        && alloc.is_of(job)
        && is_successor_forced(alloc)
}

fn follows_a_failure(state: &State, open: &Deployment) -> bool {
    let key = open.job_key();
    // A version that was replaced before its verdict has mended nothing.
    let earlier = state.deployments_of_job(&key).filter(|other| {
        other.job_create_index == open.job_create_index
            && other.create_index < open.create_index
            && other.status != DeploymentStatus::Cancelled
    });
    earlier.max_by_key(|other| other.create_index).is_some_and(|last| last.status == DeploymentStatus::Failed)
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
    let start_ns = match kind {
        ConditionKind::CannotStart | ConditionKind::Unknown => None,
        // A prestart task may be most of the work.
        _ if alloc.job.kind.runs_to_completion() && alloc.client_status == ClientStatus::Running => {
            return None;
        }
        _ if alloc.job.kind.runs_to_completion() => Some(START_NS),
        _ if others_work => planned_start_ns(state, group, alloc),
        _ => None,
    };
    let gap = if start_ns.is_some() { Gap::Planned } else { Gap::Unplanned };
    let patience_ns = start_ns.unwrap_or(0).max(PATIENCE_NS);
    Some(Sign { gap, patience_ns, ..Sign::lazy(kind, move || defect.reason(state, alloc)) })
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

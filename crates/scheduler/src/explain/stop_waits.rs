//! Says for whom an update, a move or a rolling restart waits, and what a lower count keeps.

use std::collections::BTreeSet;

use model::shell::drover;
use model::{Allocation, Job, JobType, TaskGroup};
use sorting::Inserted;
use state::State;

use super::defect::Defect;
use super::wording::counted;
use super::{Notice, Outlook};
use crate::places::Places;
use crate::protected;
use crate::stops::{Awaited, Mover, Restraint, Roll, StopWait, is_excused, name_of, next_stops, serves};

/// Number of members whose trouble is told for one wait.
const TOLD_MAX: usize = 3;

/// True if such a wait makes the job `stalled`. Any other job needs attention for the member itself.
pub(super) fn is_stalled_by_waits(job: &Job) -> bool {
    let is_paced =
        |group: &TaskGroup| group.protected || group.asks_for_surge() || group.has_rolling_templates();
    job.task_groups.iter().any(is_paced)
}

/// The waits that do not end by themselves.
pub(super) fn notices(state: &State, job: &Job) -> Vec<Notice> {
    let texts = waits(state, job, || Places::of(state, job))
        .into_iter()
        .filter_map(|wait| stop_warning(state, job, &wait));
    let excused = job.excused.as_ref().map(|_| excused_members(state, job, Places::of(state, job).now_ns));
    let note = excused.filter(|names| !names.is_empty()).map(|names| {
        let names = names.join(", ");
        let text = format!("After `job proceed`, stops do not wait for {names}. That ends after an hour, or when they serve again.");
        Notice::new("stop", Outlook::Note, text)
    });
    texts.map(|text| Notice::new("stop", Outlook::Attention, text)).chain(note).collect()
}

/// The names of the members for which an earlier `job proceed` still holds at this time, ns since 1970.
pub fn excused_members(state: &State, job: &Job, now_ns: i64) -> Vec<String> {
    let places = Places::at(state, job, now_ns);
    let mut names = Vec::new();
    for group in &job.task_groups {
        let excused =
            places.of_group(&group.name).iter().filter(|place| is_excused(state, job, group, place, now_ns));
        names.extend(excused.map(|place| {
            name_of(job, group, place.index, state.alloc(place.alloc_id).map(|alloc| &**alloc))
        }));
    }
    names
}

/// The names of the members for which `job proceed` ends a wait at this time, ns since 1970.
pub fn awaited_members(state: &State, job: &Job, now_ns: i64) -> BTreeSet<String> {
    let of_drains =
        super::paced::spared(state, job).flat_map(|alloc| awaited_before_shutdown(state, job, alloc));
    let awaited = waits(state, job, || Places::at(state, job, now_ns))
        .into_iter()
        .flat_map(|wait| wait.awaited)
        .chain(of_drains);
    awaited.filter(|member| !member.is_on_its_way).map(|member| member.name).inserted()
}

fn waits(state: &State, job: &Job, places: impl FnOnce() -> Places) -> Vec<StopWait> {
    if job.stop || !matches!(job.kind, JobType::Service | JobType::System) {
        return Vec::new();
    }
    let allocs = Vec::from_iter(state.allocs_of_job(&job.key()));
    let should_move = |alloc: &Allocation| alloc.asked_move().is_some() || state.is_on_draining_node(alloc);
    let has_stops = state.open_deployment(job).is_some_and(|deployment| deployment.status.active())
        || state.has_open_round(&job.key())
        || allocs.iter().any(|alloc| !alloc.terminal() && should_move(alloc));
    if !has_stops {
        return Vec::new();
    }
    let mut places = places();
    let may_move =
        |alloc: &Allocation| should_move(alloc) && protected::obstacle(state, job, alloc).is_none();
    places.waits.append(&mut next_stops(state, job, &allocs, &may_move, places.now_ns).waits);
    places.waits
}

/// Whole sentences. `None` if all that the stop waits for is starting.
pub fn stop_warning(state: &State, job: &Job, wait: &StopWait) -> Option<String> {
    let (next, trouble) = (state.alloc(wait.alloc_id)?, trouble(state, &wait.awaited)?);
    let (name, node) = (&next.name, &next.node_name);
    let what = match wait.mover {
        Mover::Update => format!("The update waits before it stops {name}"),
        Mover::Move if state.is_on_draining_node(next) => {
            format!("The drain of {node} waits before it moves {name}")
        }
        Mover::Move => format!("The rebalancing waits before it moves {name}"),
        Mover::Restart => format!("The rolling restart waits before it restarts {name}"),
    };
    let why = match wait.restraint {
        Restraint::Budget => "the group already lacks as many members as max_parallel allows",
        Restraint::Protected => "the group is protected and not all of its other members serve",
        Restraint::LastOne => "no other member of the group serves",
    };
    Some(format!("{what}, because {why}. {trouble} {}", remedy(job)))
}

pub(super) fn remedy(job: &Job) -> String {
    format!("`{}` goes on regardless.", drover("job proceed").namespace(&job.namespace).argument(&job.id))
}

/// What is wrong with the members that are not starting, if there are any.
pub(super) fn trouble(state: &State, awaited: &[Awaited]) -> Option<String> {
    let stuck = Vec::from_iter(awaited.iter().filter(|member| !member.is_on_its_way));
    let mut sentences =
        Vec::from_iter(stuck.iter().take(TOLD_MAX).map(|member| match state.alloc(member.alloc_id) {
            None => format!("{} has no allocation.", member.name),
            Some(alloc) => Defect::of(state, alloc).map_or_else(
                || format!("{} stays on {}, which is drained.", alloc.name, alloc.node_name),
                |defect| defect.reason(state, alloc),
            ),
        }));
    if stuck.len() > TOLD_MAX {
        sentences.push(format!("The group lacks {} more.", counted(stuck.len() - TOLD_MAX, "member")));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// The members for which the machine of a protected allocation has to stay on.
pub(super) fn awaited_before_shutdown(state: &State, job: &Job, alloc: &Allocation) -> Vec<Awaited> {
    let Some(group) = job.group(&alloc.task_group).filter(|_| serves(state, alloc)) else {
        return Vec::new();
    };
    let allocs =
        Vec::from_iter(state.allocs_of_job(&job.key()).filter(|other| other.task_group == group.name));
    let places = Places::of(state, job);
    let roll = Roll { state, job, group, allocs: &allocs, now_ns: places.now_ns, is_evaluated: false };
    roll.budget(places.of_group(&group.name)).awaited_before_shutdown(alloc)
}

/// A warning for each group of this new version whose lower count goes by the indexes, stops a member that serves and
/// keeps one that does not.
pub fn kept_idle_members(state: &State, new: &Job) -> Vec<String> {
    let Some(job) = state.job(&new.key()).filter(|job| job.kind == JobType::Service && !job.stop) else {
        return Vec::new();
    };
    let lowered = new.task_groups.iter().filter(|group| {
        job.group(&group.name).is_some_and(|before| group.count < before.count)
            && (group.volumes.values().any(|volume| volume.per_alloc) || state.homes(job).go_by_index(group))
    });
    let places = std::cell::LazyCell::new(|| Places::of(state, job));
    let warnings = lowered.filter_map(|group| {
        let members = places.of_group(&group.name).iter().filter_map(|place| state.alloc(place.alloc_id));
        let (kept, removed): (Vec<_>, Vec<_>) = members.partition(|alloc| alloc.index() < Some(group.count.unsigned_abs()));
        let stopped = removed.into_iter().find(|alloc| serves(state, alloc))?;
        let idle = kept.into_iter().find(|alloc| !serves(state, alloc))?;
        Some(format!(
            "A count of {} stops {}, which serves, and keeps {} on {}, which does not. Each index has its own data, so \
             the highest ones go.",
            group.count, stopped.name, idle.name, idle.node_name
        ))
    });
    warnings.collect()
}

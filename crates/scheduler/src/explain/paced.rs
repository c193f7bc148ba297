//! Says what a job waits for in its dependencies, its queue, its moves and its rounds of restarts.

use model::job::{Dependency, Hold};
use model::{Allocation, ClientStatus, Job, TaskGroup};
use state::{State, Unmet};

use super::wording::counted;

/// Number of dependencies, and of surges, to explain for one job.
const TOLD_MAX: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    /// Whole sentences.
    pub text: String,
    /// The wait does not end by itself.
    pub needs_attention: bool,
}

fn notice(needs_attention: bool, text: String) -> Notice {
    Notice { text, needs_attention }
}

/// The notices about a stored job.
pub fn paced(state: &State, job: &Job) -> Vec<Notice> {
    let mut notices: Vec<_> = queue(state, job).into_iter().collect();
    notices.extend(job.hold.iter().flat_map(|hold| dependencies(state, job, hold)));
    if job.stop {
        return notices;
    }
    if state.moving_allocs().next().is_some() {
        notices.extend(moves(state, job));
    }
    for group in &job.task_groups {
        notices.extend(group.has_rolling_templates().then(|| round(state, job, group)).flatten());
        notices.extend(group.surge_warning().map(|text| notice(false, text)));
    }
    notices
}

/// One notice for each of the first dependencies that `hold` waits for.
pub fn dependencies(state: &State, job: &Job, hold: &Hold) -> Vec<Notice> {
    let explain = |dependency: &Dependency| {
        let mut held = job.task_groups.iter().filter(|group| hold.groups.binary_search(&group.name).is_ok());
        let group = held.find(|group| group.depends_on.contains(dependency));
        let who = match group.filter(|_| !job.depends_on.contains(dependency)) {
            Some(group) => format!("Group \"{}\"", group.name),
            None => "The job".to_owned(),
        };
        let (needs_attention, why) = match state.unmet(&job.namespace, dependency) {
            Some(Unmet::Missing) => (true, " That job does not exist yet."),
            Some(Unmet::OtherMeta) => (true, " That job has not been registered with this meta yet."),
            Some(Unmet::Stopped) => (true, " That job is stopped."),
            Some(Unmet::Launcher) => (true, " That job only launches others, so it never will be."),
            Some(Unmet::Endless) => (true, " That job is no batch job, so it never will be."),
            Some(Unmet::Failed) => (true, " That job has failed."),
            Some(Unmet::Empty) => (true, " That job has a count of 0."),
            Some(Unmet::Unhealthy) => (true, " That job has an unhealthy allocation."),
            Some(Unmet::Held) => (false, " That job is waiting itself."),
            Some(Unmet::UnderWay) | None => (false, ""),
        };

        notice(needs_attention, format!("{who} waits until {dependency}.{why}"))
    };
    hold.awaited.iter().take(TOLD_MAX).map(explain).collect()
}

fn queue(state: &State, job: &Job) -> Option<Notice> {
    if let Some(place) = state.queue_position(job) {
        let (parent, most) = (&job.parent_id, state.queue_limit(job)?);
        let text = format!(
            "The job is number {place} in the queue of \"{parent}\", which has max_running = {most}."
        );
        return Some(notice(false, text));
    }
    let most = job.max_running().filter(|_| job.awaits_dispatch())?;
    let (running, waiting) = state.queue_lengths(&job.key());
    Some(notice(
        false,
        format!("The job's children: {running} of at most {most} running, {waiting} in the queue."),
    ))
}

fn moves(state: &State, job: &Job) -> Vec<Notice> {
    let key = job.key();
    let live = || state.allocs_of_job(&key).filter(|alloc| !alloc.terminal());
    let mut notices: Vec<_> =
        live().filter(|own| own.surges()).take(TOLD_MAX).map(|own| surge(state, own)).collect();
    let waiting = live().filter(|alloc| alloc.asked_move().is_some() && !alloc.is_moving()).count();
    notices.extend((waiting > 0).then(|| {
        let text = format!(
            "A rebalancing has {} left to move, at the pace of migrate.",
            counted(waiting, "allocation")
        );
        notice(false, text)
    }));
    notices
}

fn surge(state: &State, old: &Allocation) -> Notice {
    let (name, node) = (&old.name, &old.node_name);
    let Some(new) = state.relief_of(old) else {
        return notice(false, format!("{name} runs on {node} until a node is found for its replacement."));
    };
    let (needs_attention, why) = match (new.client_status, new.verdict()) {
        (ClientStatus::Failed, _) => (true, " The replacement has failed."),
        (_, Some(false)) => (true, " The replacement is unhealthy; `drover alloc stop` on it tries another."),
        _ => (false, ""),
    };
    let there = &new.node_name;
    notice(
        needs_attention,
        format!("{name} runs on {node} until its replacement on {there} is healthy.{why}"),
    )
}

fn round(state: &State, job: &Job, group: &TaskGroup) -> Option<Notice> {
    let (round, name) = (state.round(job, group), &group.name);
    let waiting = counted(round.waiting.len(), "allocation");
    if let Some(alloc) = round
        .stopped_by
        .iter()
        .find(|alloc| alloc.terminal() || alloc.restart().judged == 0 || !alloc.restart().has_turn())
    {
        let why = match alloc.restart().judged {
            _ if alloc.awaits_rescheduling() => "has failed",
            _ if alloc.terminal() => "has ended after a restart that went wrong",
            0 => "replaces one whose restart went wrong, and is not healthy yet",
            _ => "was unhealthy after its restart",
        };
        let text = format!(
            "The rolling restart of group \"{name}\" has stopped with {waiting} left, because {} on {} {why}. It goes \
             on when that one is healthy after another change, or has a healthy replacement.",
            alloc.name, alloc.node_name
        );
        return Some(notice(true, text));
    }
    if !round.given_up.is_empty() {
        let text = format!(
            "The rolling restart of group \"{name}\" was given up with {} left, because the allocation that had \
             stopped it was removed. The next change begins a new round, and `drover job run -force` replaces all.",
            counted(round.given_up.len(), "allocation")
        );
        return Some(notice(true, text));
    }
    let text = match round.in_turn.first() {
        Some(alloc) => format!("it waits until {} on {} is healthy", alloc.name, alloc.node_name),
        None => format!("it waits for the node {}", round.waiting.first()?.node_name),
    };
    Some(notice(false, format!("A changed template restarts group \"{name}\", with {waiting} left: {text}.")))
}

//! Says what a job waits for in its dependencies, its queue, its moves and its rounds of restarts.

use model::{Allocation, ClientStatus, Job, JobType};
use state::{Round, State};

use super::Outlook::{Attention, Note, Passing, Stopped};
use super::checks::failing_checks;
use super::defect::Defect;
use super::wording::counted;
use super::{Notice, holds, maintenance, quota_against, stop_waits};

/// Number of surges to explain for one job.
const TOLD_MAX: usize = 8;
/// The most allocations of one job that [`kept_by_drain`] looks at, because each look reads the whole job.
const KEPT_MAX: usize = 64;

/// False if no notice of [`paced`] needs attention until the job or one of its allocations changes.
pub fn may_stall(state: &State, job: &Job) -> bool {
    !job.stop
        && !job.is_queued()
        && (job.hold.is_some()
            || state.waits_beyond_restore(job)
            || stop_waits::is_stalled_by_waits(job)
            || arrival(state, job).is_some()
            || maintenance::may_have_gaps(state, job))
}

/// The notices about a stored job that its deployment, its volumes and the drains do not give.
pub fn paced(state: &State, job: &Job) -> Vec<Notice> {
    let mut notices = holds(state, job);
    if job.stop {
        return notices;
    }
    if state.moving_allocs().next().is_some() {
        notices.extend(moves(state, job));
    }
    notices.extend(arrival(state, job));
    notices.extend(spared(state, job).take(TOLD_MAX).filter_map(|alloc| refused_drain(state, job, alloc)));
    if maintenance::may_have_gaps(state, job) {
        let gaps = maintenance::planned_gaps(state, job).into_iter().take(TOLD_MAX);
        notices.extend(
            gaps.map(|text| Notice { is_planned: true, ..Notice::new("maintenance", Attention, text) }),
        );
    }
    if stop_waits::is_stalled_by_waits(job) {
        notices.extend(stop_waits::notices(state, job));
    }
    let rounds = std::cell::LazyCell::new(|| state.rounds(job));
    for group in &job.task_groups {
        let own = group.has_rolling_templates().then(|| rounds.get(group.name.as_str())).flatten();
        notices.extend(own.and_then(|current| round(state, current, &group.name)));
        notices.extend(group.surge_warning().map(|text| Notice::new("move", Note, text)));
    }
    notices
}

/// The protected allocations of a service that a drain has yet to move.
pub(super) fn spared<'a>(state: &'a State, job: &Job) -> impl Iterator<Item = &'a Allocation> + use<'a> {
    let has_any = job.kind == JobType::Service && job.task_groups.iter().any(|group| group.protected);
    let allocs = has_any.then(|| state.allocs_of_job(&job.key())).into_iter().flatten();
    allocs.map(|alloc| &**alloc).filter(|alloc| {
        !alloc.is_moving() && state.is_spared_by_drain(alloc) || state.waits_to_be_drained(alloc)
    })
}

/// The protected allocations that a drain cannot move, and whose machines may be turned off for a while.
pub fn kept_by_drain<'a>(state: &'a State, job: &'a Job) -> impl Iterator<Item = &'a Allocation> {
    spared(state, job).take(KEPT_MAX).filter(|alloc| {
        crate::protected::obstacle(state, job, alloc).is_some()
            && stop_waits::awaited_before_shutdown(state, job, alloc).is_empty()
    })
}

fn refused_drain(state: &State, job: &Job, alloc: &Allocation) -> Option<Notice> {
    let why = crate::protected::obstacle(state, job, alloc)?;
    let text = format!(
        "The drain of {} leaves {} running, also past its deadline, because the group is protected and {why}. \
         `drover node drain` stops it with -unprotect or -force.",
        alloc.node_name, alloc.name
    );
    let idle = stop_waits::awaited_before_shutdown(state, job, alloc);
    if idle.is_empty() {
        return Some(Notice { is_planned: true, ..Notice::new("drain", Attention, text) });
    }
    let text = format!(
        "{text} Do not turn that machine off yet, because the group cannot do without another member."
    );
    Some(match stop_waits::trouble(state, &idle) {
        Some(trouble) => {
            Notice::new("stop", Attention, format!("{text} {trouble} {}", stop_waits::remedy(job)))
        }
        None => Notice::new("stop", Passing, text),
    })
}

fn moves(state: &State, job: &Job) -> Vec<Notice> {
    let key = job.key();
    let live = || state.allocs_of_job(&key).filter(|alloc| !alloc.terminal());
    let mut notices: Vec<_> =
        live().filter(|alloc| alloc.surges()).take(TOLD_MAX).map(|alloc| surge(state, job, alloc)).collect();
    let waiting = live().filter(|alloc| alloc.asked_move().is_some() && !alloc.is_moving()).count();
    notices.extend((waiting > 0).then(|| {
        let text = format!(
            "A rebalancing has {} left to move, at the pace of migrate.",
            counted(waiting, "allocation")
        );
        Notice::new("move", Passing, text)
    }));
    notices
}

fn surge(state: &State, job: &Job, old: &Allocation) -> Notice {
    let (name, node) = (&old.name, &old.node_name);
    let Some(new) = state.relief_of(old) else {
        let (outlook, until) =
            match job.group(&old.task_group).and_then(|group| quota_against(state, job, group)) {
                // With others that serve, it is about to go on without the surge, or another notice says why not.
                Some(quota) if job.group(&old.task_group).is_some_and(|group| group.count > 1) => (
                    Passing,
                    format!("the group can do without it, because its replacement does not fit into {quota}"),
                ),
                Some(quota) => (Attention, format!("its replacement fits into {quota}")),
                None => (Passing, "a node is found for its replacement".to_owned()),
            };
        return Notice::new("move", outlook, format!("{name} runs on {node} until {until}."));
    };
    let (outlook, why) = match (new.client_status, new.verdict()) {
        (ClientStatus::Failed, _) => (Stopped, " The replacement has failed."),
        (_, Some(false)) => {
            (Stopped, " The replacement is unhealthy; `drover alloc stop` on it tries another.")
        }
        _ => (Passing, ""),
    };
    let there = &new.node_name;
    Notice::new(
        "move",
        outlook,
        format!("{name} runs on {node} until its replacement on {there} is healthy.{why}"),
    )
}

/// A move without a surge is over only when its replacement is healthy. A deployment speaks for its own allocations.
fn arrival(state: &State, job: &Job) -> Option<Notice> {
    let key = (job.kind == JobType::Service).then(|| job.key())?;
    // An unhealthy verdict is final. If the allocation works after all, that matters only to the moves that wait for it.
    let holds_up_moves = std::cell::LazyCell::new(|| {
        let mut live = state.allocs_of_job(&key).filter(|alloc| !alloc.terminal());
        live.any(|alloc| alloc.asked_move().is_some() || state.is_on_draining_node(alloc))
    });
    let unproven = state.allocs_of_job(&key).filter(|alloc| {
        !alloc.terminal()
            && alloc.verdict() != Some(true)
            && alloc.restart().judged == 0
            && alloc.next_allocation.is_nil()
            && state.alloc(alloc.previous_allocation).is_some_and(|old| old.terminal() && old.is_moving())
            && (alloc.verdict().is_none()
                || Defect::of(state, alloc).is_some()
                || !failing_checks(state, alloc).is_empty()
                || *holds_up_moves)
    });
    let new =
        unproven.max_by_key(|alloc| alloc.verdict()).filter(|_| state.open_deployment(job).is_none())?;
    let (outlook, how) = match new.verdict() {
        Some(_) => (Stopped, "is unhealthy there; `drover alloc stop` on it tries another"),
        None => (Passing, "has not been found healthy there yet"),
    };
    Some(Notice::new("move", outlook, format!("{} has moved to {}, and {how}.", new.name, new.node_name)))
}

fn round(state: &State, round: &Round<'_>, name: &str) -> Option<Notice> {
    let waiting = counted(round.waiting.len(), "allocation");
    // One that a drain or an operator has replaced during a good turn only takes that turn again.
    let follows_trouble = |alloc: &Allocation| {
        state
            .alloc(alloc.previous_allocation)
            .is_none_or(|previous| previous.restart().suspect || previous.went_wrong())
    };
    if let Some(alloc) = round.stopped_by.iter().find(|alloc| {
        alloc.terminal()
            || !alloc.restart().has_turn()
            || alloc.restart().judged == 0 && follows_trouble(alloc)
    }) {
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
        let may_recover = !alloc.terminal() && alloc.restart().has_turn();
        return Some(Notice::new("restart", if may_recover { Attention } else { Stopped }, text));
    }
    if !round.given_up.is_empty() {
        let text = format!(
            "The rolling restart of group \"{name}\" was given up with {} left, because the allocation that had \
             stopped it was removed. The next change begins a new round, and `drover job run -force` replaces all.",
            counted(round.given_up.len(), "allocation")
        );
        return Some(Notice::new("restart", Stopped, text));
    }
    let text = match round.in_turn.first() {
        Some(alloc) => format!("it waits until {} on {} is healthy", alloc.name, alloc.node_name),
        None if round.due().next().is_some() => "it waits until the other members serve".to_owned(),
        None => format!("it waits for the node {}", round.waiting.first()?.node_name),
    };
    Some(Notice::new(
        "restart",
        Passing,
        format!("A changed template restarts group \"{name}\", with {waiting} left: {text}."),
    ))
}

//! What only a job's recent past shows: a task that crashes again and again, and launches or runs that went wrong.

use model::condition::ConditionKind;
use model::{Allocation, EventKind, Job, JobKey, JobStatus, TaskEvent};
use state::State;

use super::failure::telling_event;
use super::wording::{counted, quoted};

const MINUTE_NS: u64 = 60_000_000_000;
/// A loop has at least this many restarts and replacements.
const ATTEMPTS_MIN: u64 = 3;
/// Its last crash is younger than this. With the minute in which a condition clears, that stays below five minutes.
const LAST_CRASH_NS: u64 = 3 * MINUTE_NS;
/// The crash before that is younger than this.
const CRASH_BEFORE_NS: u64 = 20 * MINUTE_NS;

/// Says that an allocation and its predecessors keep crashing, at this time of the servers, ns since 1970.
pub(super) fn crash_loop(state: &State, alloc: &Allocation, now_ns: i64) -> Option<String> {
    let (name, task) = alloc.task_states.iter().max_by_key(|(_, task)| task.last_restart_ns)?;
    let attempts = task.restarts.saturating_add(alloc.reschedule_events.len() as u64);
    if attempts < ATTEMPTS_MIN {
        return None;
    }
    let restarts = task.events.iter().rev().filter(|event| follows_crash(event));
    let restarts = restarts.map(|event| event.time_ns);
    let replacements = alloc.reschedule_events.iter().rev().map(|event| event.time_ns);
    let mut ages = restarts.chain(replacements).map(|time_ns| now_ns.abs_diff(time_ns));
    if ages.next()? > LAST_CRASH_NS || ages.next()? > CRASH_BEFORE_NS {
        return None;
    }
    let before = state
        .alloc(alloc.previous_allocation)
        .and_then(|before| before.task_states.iter().find(|(_, task)| task.failed));
    let (name, crashed) = if task.restarts > 0 { (name, task) } else { before.unwrap_or((name, task)) };
    // A task that its check has restarted also gets an exit code, which says less.
    let last_run = crashed.events.iter().rev().skip_while(|event| !follows_crash(event));
    let signal = last_run
        .take_while(|event| event.kind != EventKind::Started)
        .find(|event| event.kind == EventKind::RestartSignaled);
    let cause = signal
        .or_else(|| telling_event(crashed))
        .map(|event| format!(" {}.", quoted(&event.display_message)));
    Some(format!(
        "Task {name} of {} on {} restarts again and again.{}",
        alloc.name,
        alloc.node_name,
        cause.unwrap_or_default()
    ))
}

/// Only the restart policy gives a reason. A restart that a user or a template has asked for has none.
fn follows_crash(event: &TaskEvent) -> bool {
    event.kind == EventKind::Restarting
        && event.details.get("restart_reason").is_some_and(|reason| !reason.is_empty())
}

/// What is wrong with the schedule of a periodic job.
pub(super) fn of_schedule(state: &State, job: &Job) -> Option<(ConditionKind, String)> {
    let history = state.periodic_history(&job.key())?;
    if history.skipped > 0 {
        let prefix = format!("{}/periodic-", job.id);
        let alive = state
            .jobs_with_prefix(&job.namespace, &prefix)
            .find(|(child, _)| child.status != JobStatus::Dead);
        let forbidden =
            state.namespace(&job.namespace).map(|namespace| namespace.forbidden(job)).unwrap_or_default();
        let why = match (forbidden.first(), alive) {
            (Some(fault), _) => format!(": {}", quoted(fault)),
            (_, Some((child, _))) => {
                format!(", because {} has not ended and prohibit_overlap is set", child.id)
            }
            _ => ". `drover job periodic force` makes up for it".to_owned(),
        };
        let skipped = counted(history.skipped, "run");
        return Some((ConditionKind::LaunchSkipped, format!("The schedule has skipped {skipped}{why}.")));
    }
    if history.failed_child.is_empty() {
        return None;
    }
    let child = state.job(&JobKey::new(&job.namespace, &history.failed_child)).filter(|child| !child.stop);
    let cause = child.and_then(|child| super::halted(state, child)).map(|cause| format!(" {cause}"));
    Some((
        ConditionKind::RunFailed,
        format!("The last run, {}, has failed.{}", history.failed_child, cause.unwrap_or_default()),
    ))
}

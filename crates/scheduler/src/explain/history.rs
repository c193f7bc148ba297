//! What only a job's recent past shows: a task that crashes again and again, and launches or runs that went wrong.

use model::condition::ConditionKind;
use model::{Allocation, EventKind, Job, JobKey, JobStatus, TaskEvent};
use state::State;

use super::Sign;
use super::failure::{clean_exit_advice, telling_event};
use super::wording::{counted, quoted};

const MINUTE_NS: u64 = 60_000_000_000;
/// A loop has at least this many restarts and replacements.
const ATTEMPTS_MIN: u64 = 3;
/// It is over when the task has outlived twice the time between its last two crashes, within these bounds.
const OVER_AFTER_NS: (u64, u64) = (MINUTE_NS / 2, 3 * MINUTE_NS);
/// The crash before the last is younger than this.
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
    let last_ns = ages.next()?;
    let before_ns = ages.next()?;
    let over_after_ns = before_ns.abs_diff(last_ns).saturating_mul(2).clamp(OVER_AFTER_NS.0, OVER_AFTER_NS.1);
    if last_ns > over_after_ns || before_ns > CRASH_BEFORE_NS {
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
    let cause = signal.or_else(|| telling_event(crashed)).map(|event| {
        format!(" {}.{}", quoted(&event.display_message), clean_exit_advice(alloc, name, event))
    });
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

/// True for an ended run of a periodic job, if a later one has succeeded.
pub(super) fn is_superseded(state: &State, job: &Job) -> bool {
    let Some(parent) = job.parent_key().filter(|_| job.status == JobStatus::Dead) else { return false };
    state.periodic_history(&parent).is_some_and(|history| {
        history.ended_index > job.create_index && history.succeeded_ns > job.submit_time_ns
    })
}

/// What is wrong with the schedule of a periodic job.
pub(super) fn of_schedule(state: &State, job: &Job) -> Vec<Sign<'static>> {
    let mut signs = Vec::new();
    let Some(history) = state.periodic_history(&job.key()) else { return signs };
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
        let reason = format!("The schedule has skipped {skipped}{why}.");
        signs.push(Sign { occurrence: history.skipped, ..Sign::new(ConditionKind::LaunchSkipped, reason) });
    }
    if !history.failed_child.is_empty() {
        let child =
            state.job(&JobKey::new(&job.namespace, &history.failed_child)).filter(|child| !child.stop);
        let cause = child.and_then(|child| super::halted(state, child)).map(|cause| format!(" {cause}"));
        let reason =
            format!("The last run, {}, has failed.{}", history.failed_child, cause.unwrap_or_default());
        signs.push(Sign { occurrence: history.ended_index, ..Sign::new(ConditionKind::RunFailed, reason) });
    }
    signs
}

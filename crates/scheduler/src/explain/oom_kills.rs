//! Finds a job's last kill for lack of memory, which needs attention although the task may run again.

use model::condition::{ConditionKind, Subject};
use model::shell::drover;
use model::{Allocation, EventKind, Job, Task, TaskEvent};
use state::State;

use super::Sign;

/// The sign at this time, ns since 1970. `allocs` are all of the job's, because the one that was killed
/// may have been replaced.
pub(super) fn sign(state: &State, job: &Job, allocs: &[&Allocation], now_ns: i64) -> Option<Sign<'static>> {
    // Nearly all tasks have had no kill, so this looks at nothing but their events.
    let kills = allocs.iter().flat_map(|alloc| {
        alloc.task_states.iter().filter_map(move |(name, task)| Some((*alloc, name, task.last_oom_kill()?)))
    });
    let open = kills.filter_map(|(alloc, name, event)| {
        let killed = task_of(&alloc.job, alloc, name)?;
        let is_open = alloc.job_create_index == job.create_index
            && event.is_within_oom_hour(now_ns)
            && !has_more_memory(task_of(job, alloc, name)?, killed);
        is_open.then_some((alloc, killed, event))
    });
    let (alloc, task, event) = open.max_by_key(|(_, _, event)| event.time_ns)?;
    // When the last kill is collected with its allocation, those before it stay acknowledged.
    let occurrence = event.time_ns.unsigned_abs().max(acknowledged(state, job)).max(1);
    Some(Sign { occurrence, ..Sign::new(ConditionKind::OutOfMemory, reason(alloc, task, event)) })
}

fn task_of<'a>(job: &'a Job, alloc: &Allocation, name: &str) -> Option<&'a Task> {
    job.group(&alloc.task_group)?.tasks.iter().find(|task| task.name == name)
}

fn has_more_memory(new: &Task, old: &Task) -> bool {
    let most_mb = |task: &Task| {
        let max_mb = if task.resources.memory_max_mb < 0 { i64::MAX } else { task.resources.memory_max_mb };
        task.resources.memory_mb.max(max_mb).max(hard_limit_mb(task))
    };
    // `memory_max` has no effect while oversubscription is off, so `memory` counts by itself too.
    most_mb(new) > most_mb(old) || new.resources.memory_mb > old.resources.memory_mb
}

/// The option of containers that raises their limit; 0 without it.
fn hard_limit_mb(task: &Task) -> i64 {
    let value = task.config.get("memory_hard_limit");
    value.and_then(|value| value.as_i64().or_else(|| value.as_str()?.parse().ok())).unwrap_or(0)
}

/// The occurrence of which an operator has taken note, or 0.
fn acknowledged(state: &State, job: &Job) -> u64 {
    let stored = state.condition(&Subject::Job(job.key())).into_iter().flat_map(|stored| stored.each());
    let noted = stored.filter(|own| own.kind == ConditionKind::OutOfMemory && own.is_acknowledged);
    noted.map(|own| own.occurrence).max().unwrap_or(0)
}

fn reason(alloc: &Allocation, task: &Task, event: &TaskEvent) -> String {
    let granted = alloc.resources.tasks.get(&task.name);
    let limit_mb = granted.map_or(0, |own| own.memory_mb.max(own.memory_max_mb)).max(hard_limit_mb(task));
    let acknowledge = drover("job acknowledge").namespace(&alloc.namespace).argument(&alloc.job_id);
    let victim = if event.kind == EventKind::Terminated { "task" } else { "a process of task" };
    format!(
        "The kernel has killed {victim} {} of {} on {} for lack of memory. The task's limit is {limit_mb} MB. A version \
         with more memory ends this, and so does `{acknowledge}`.",
        task.name, alloc.name, alloc.node_name
    )
}

//! Says why an allocation fails. `job explain`, `job run`, `job wait` and the web interface all show these sentences.

use std::cell::OnceCell;

use model::{AllocId, Allocation, ClientStatus, EventKind, Job, TaskEvent, TaskState};
use state::State;

use super::current::{awaits_restart, is_broken, is_restarting, troubled};
use super::next_attempt::NextAttempt;
use super::wording::{counted, quoted};
use crate::places::Places;

/// An allocation that has failed, is out of reach, or has a task that waits for its restart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    pub alloc_id: AllocId,
    pub alloc_name: String,
    pub group: String,
    pub job_version: u64,
    pub node_name: String,
    /// Empty if no task is to blame.
    pub task: String,
    /// `None` unless the task's process has exited.
    pub exit_code: Option<i64>,
    pub restarts: u64,
    /// What happened, in whole sentences. It quotes the task's event, which is a user's text.
    pub cause: String,
    pub next: NextAttempt,
}

impl Failure {
    /// `None` if nothing is wrong with the allocation.
    pub fn of(state: &State, alloc: &Allocation) -> Option<Failure> {
        Failure::among(state, alloc, &OnceCell::new())
    }

    /// For several allocations of one job, whose `places` are then found only once.
    pub(super) fn among(state: &State, alloc: &Allocation, places: &OnceCell<Places>) -> Option<Failure> {
        // A revert may have stopped it between two crashes.
        let has_crashed = alloc.terminal()
            && alloc.verdict() == Some(false)
            && alloc.task_states.values().any(|task| task.restarts > 0);
        if !is_broken(alloc) && !is_restarting(alloc) && !has_crashed {
            return None;
        }
        let (name, node) = (&alloc.name, &alloc.node_name);
        let out_of_reach = matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown);
        let tasks = alloc.task_states.iter().filter(|_| !out_of_reach);
        let blamed = tasks.max_by_key(|(_, task)| (task.failed, awaits_restart(task), task.restarts));
        let event = blamed.and_then(|(_, task)| telling_event(task));
        let message = quoted(event.map_or(&*alloc.client_description, |event| &event.display_message));
        let cause = match blamed {
            None if out_of_reach => format!("Client {node} stopped answering while it ran {name}."),
            None => format!("{name} failed on {node}: {message}."),
            Some((task, ended)) => {
                let stop = if message.ends_with(['.', '?', '!']) { "" } else { "." };
                let advice = event.map_or("", |event| clean_exit_advice(alloc, task, event));
                format!("Task {task} {} on {node}. {message}{stop}{advice}", what_befell(ended))
            }
        };
        Some(Failure {
            alloc_id: alloc.id,
            alloc_name: name.clone(),
            group: alloc.task_group.clone(),
            job_version: alloc.job_version,
            node_name: node.clone(),
            task: blamed.map(|(task, _)| task.clone()).unwrap_or_default(),
            exit_code: event.filter(|event| event.kind == EventKind::Terminated).map(|event| event.exit_code),
            restarts: blamed.map_or(0, |(_, task)| task.restarts),
            cause,
            next: NextAttempt::of(state, alloc, blamed.map(|(_, task)| task), |job| {
                places.get_or_init(|| Places::of(state, job))
            }),
        })
    }

    /// The cause and what follows from it. The reader adds [`NextAttempt::at_ns`] in its own format.
    pub fn reason(&self) -> String {
        format!("{} {}", self.cause, self.next.sentence())
    }
}

/// What is wrong with a job's allocations now: the broken first, then the newest.
pub fn failures<'a>(state: &'a State, job: &Job) -> impl Iterator<Item = Failure> + use<'a> {
    let places = OnceCell::new();
    troubled(state, job).into_iter().filter_map(move |alloc| Failure::among(state, alloc, &places))
}

/// The last event that names a cause. Those after it only say what the restart policy did about it.
pub(super) fn telling_event(task: &TaskState) -> Option<&TaskEvent> {
    let last = |tells: fn(&TaskEvent) -> bool| task.events.iter().rfind(|event| tells(event));
    // A task that the agent has killed for a reason also gets an exit code, which says less.
    let fatal =
        last(|event| event.fails_task && event.kind != EventKind::NotRestarting).filter(|_| task.failed);
    fatal
        .or_else(|| last(|event| event.kind == EventKind::Terminated || event.kind.names_failure()))
        .or(task.events.last())
}

/// A sentence with a space before it, if this `event` is the clean exit of a task that has to keep running.
pub(super) fn clean_exit_advice(alloc: &Allocation, task: &str, event: &TaskEvent) -> &'static str {
    let is_clean = event.kind == EventKind::Terminated && event.exit_code == 0 && event.signal == 0;
    let task = alloc.group().and_then(|group| group.tasks.iter().find(|own| own.name == task));
    if is_clean
        && !alloc.job.kind.runs_to_completion()
        && task.is_some_and(|task| !task.restart_policy.clean_exit_is_normal)
    {
        " If it is meant to exit with 0 now and then, set clean_exit_is_normal = true in its restart block."
    } else {
        ""
    }
}

fn what_befell(task: &TaskState) -> String {
    match (task.failed, task.restarts) {
        (_, 0) => "failed".to_owned(),
        (true, restarts) => format!("failed after {}", counted(restarts, "restart")),
        (false, restarts) => format!("restarted {}", counted(restarts, "time")),
    }
}

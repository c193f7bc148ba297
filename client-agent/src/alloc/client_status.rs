//! Derives an allocation's status from its task states. Pure.

use std::collections::BTreeMap;

use model::{ClientStatus, TaskRunState, TaskState};

/// Returns the client status and Nomad's description for it.
///
/// `failed` and `complete` free the allocation's resources, so they are reported only when every task is dead. Nomad
/// reports `failed` while siblings still run.
pub(crate) fn rollup(tasks: &BTreeMap<String, TaskState>) -> (ClientStatus, &'static str) {
    let any = |state: TaskRunState| tasks.values().any(|task| task.state == state);
    if any(TaskRunState::Running) || tasks.values().any(TaskState::is_between_runs) {
        (ClientStatus::Running, "Tasks are running")
    } else if tasks.is_empty() || any(TaskRunState::Pending) {
        (ClientStatus::Pending, "No tasks have started")
    } else if tasks.values().any(|task| task.failed) {
        (ClientStatus::Failed, "Failed tasks")
    } else {
        (ClientStatus::Complete, "All tasks have completed")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use TaskRunState::{Dead, Pending, Running};

    #[test]
    fn status_follows_task_states() {
        let cases: &[(&[(TaskRunState, bool)], ClientStatus)] = &[
            (&[], ClientStatus::Pending),
            (&[(Pending, false)], ClientStatus::Pending),
            (&[(Dead, false), (Pending, false)], ClientStatus::Pending),
            (&[(Dead, false), (Running, false)], ClientStatus::Running),
            (&[(Dead, true), (Running, false)], ClientStatus::Running),
            (&[(Dead, true), (Dead, false)], ClientStatus::Failed),
            (&[(Dead, false), (Dead, false)], ClientStatus::Complete),
        ];
        for (tasks, expected) in cases {
            let states = tasks.iter().enumerate().map(|(number, (state, failed))| {
                (number.to_string(), TaskState { state: *state, failed: *failed, ..TaskState::default() })
            });
            assert_eq!(rollup(&states.collect()).0, *expected, "{tasks:?}");
        }
    }
}

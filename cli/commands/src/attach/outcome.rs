//! The exit status of a run that has ended. Pure.

use std::collections::BTreeMap;

use api::allocations::{AllocStub, TaskState};
use model::shell::drover;
use model::{ClientStatus, EventKind};
use sorting::{Inserted, SliceOrder};

use super::run::{Run, Stage};
use crate::console::Failure;
use crate::output;

/// The events with which a group ends one of its own tasks. The task is not to blame for its exit code then.
const ENDED_BY_ITS_GROUP: [EventKind; 3] =
    [EventKind::LeaderTaskDead, EventKind::MainTasksDead, EventKind::SiblingTaskFailed];

/// Unless the work is done, fails with the status of the task that failed first. An allocation that was replaced does
/// not count.
pub(super) fn of(run: &Run, id: &str, verbose: bool) -> Result<(), Failure> {
    if run.stage == Stage::Done {
        return Ok(());
    }
    if run.missed_the_end && run.stage == Stage::Superseded {
        return Err(Failure::new(format!(
            "Job {id:?} was purged or collected before the command saw its work end, so the outcome is unknown"
        )));
    }
    let mut oldest_first: Vec<_> = run.allocs().collect();
    oldest_first.order_by_key(|alloc| alloc.create_index);
    let by_place = oldest_first
        .into_iter()
        .map(|alloc| ((&alloc.name, run.on_every_node.then_some(&alloc.node_id)), alloc));
    let last: BTreeMap<_, _> = by_place.inserted();
    let faults = last.values().flat_map(|alloc| faults(alloc, output::id(&alloc.id, verbose)));
    if let Some(((was_stopped, _), mut failure)) = faults.min_by_key(|(order, _)| *order) {
        // A task's events do not say who has stopped it.
        if was_stopped && run.stage == Stage::Undone && !run.halted.is_empty() {
            failure.message = format!("{}\n{}", failure.message, output::visible(&run.halted));
        }
        return Err(failure);
    }
    let completed = i64::try_from(last.len()).unwrap_or(i64::MAX);
    if run.stage != Stage::Superseded {
        let why = match run.halted.as_str() {
            "" => format!("; try: {}", drover("job explain").argument(id)),
            halted => format!(". {}", output::visible(halted)),
        };
        let wanted = run.wanted;
        return Err(Failure::new(format!(
            "Job {id:?} has ended with {completed} of {wanted} allocations{why}"
        )));
    }
    // The servers no longer speak of this version. The new one may have taken over an allocation that had not ended.
    if completed < run.wanted.max(1) || last.values().any(|alloc| alloc.job_version != run.version) {
        return Err(Failure::new(format!(
            "Job {id:?} was stopped, changed or purged before it had finished"
        )));
    }
    Ok(())
}

/// What has gone wrong in an allocation. Failures sort before stops, and each by time.
fn faults(alloc: &AllocStub, id: &str) -> Vec<((bool, i64), Failure)> {
    let of_task = |(name, task): (&String, &TaskState)| {
        let has = |kind: EventKind| task.events.iter().any(|event| event.kind == kind);
        let stopped = has(EventKind::Killing) && !ENDED_BY_ITS_GROUP.into_iter().any(has);
        let what = if task.failed { "has failed" } else { stopped.then_some("was stopped")? };
        let exit = task.events.iter().rfind(|event| event.kind == EventKind::Terminated);
        // The last event of a task that did not start only says that it is not restarted.
        let why = exit.or_else(|| task.events.iter().rfind(|event| event.kind != EventKind::NotRestarting));
        let why = why.map(|event| format!(": {}", event.display_message)).unwrap_or_default();
        let code = exit.map_or(0, |exit| if exit.signal > 0 { 128 + exit.signal } else { exit.exit_code });
        let failure = Failure {
            message: format!("Task {name:?} of allocation {id:?} {what}{why}"),
            exit: u8::try_from(code).unwrap_or(u8::MAX).max(1),
        };
        Some(((!task.failed, task.events.last().map_or(0, |event| event.time)), failure))
    };
    let tasks = || alloc.task_states.iter().flatten();
    let mut faults: Vec<_> = tasks().filter_map(of_task).collect();
    if alloc.client_status != ClientStatus::Complete || tasks().next().is_none() {
        let what = match alloc.client_status.known() {
            Some(ClientStatus::Complete) => "was stopped before it started",
            Some(ClientStatus::Lost) => "is lost",
            _ => "has failed",
        };
        faults.push(((true, i64::MAX), Failure::new(format!("Allocation {id:?} {what}"))));
    }
    faults
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attach::run::Sight;
    use api::allocations::TaskEvent;

    /// A task that has ended at this time, after the events `before`.
    fn task(failed: bool, before: &[&str], exit_code: i64, time: i64) -> TaskState {
        let event = |kind: &&str| TaskEvent { kind: (*kind).into(), exit_code, time, ..Default::default() };
        TaskState {
            failed,
            events: before.iter().chain(&["Terminated"]).map(event).collect(),
            ..Default::default()
        }
    }

    fn alloc(name: &str, create_index: u64, status: &str, tasks: Vec<TaskState>) -> AllocStub {
        AllocStub {
            id: create_index.to_string(),
            name: name.to_owned(),
            create_index,
            client_status: status.into(),
            task_states: Some(
                tasks.into_iter().enumerate().map(|(at, task)| (at.to_string(), task)).collect(),
            ),
            ..AllocStub::default()
        }
    }

    fn exit(wanted: i64, allocs: Vec<AllocStub>) -> u8 {
        let mut run = Run::default();
        (run.stage, run.wanted) = (Stage::Superseded, wanted);
        run.allocs = allocs.into_iter().map(|alloc| (alloc.id.clone(), alloc)).collect();
        of(&run, "j", true).err().map_or(0, |failure| failure.exit)
    }

    #[test]
    fn the_first_failure_that_was_not_replaced_counts() {
        let failed =
            |name, index, code, time| alloc(name, index, "failed", vec![task(true, &[], code, time)]);
        let good = |name, index| alloc(name, index, "complete", vec![task(false, &[], 0, 9)]);
        assert_eq!(exit(1, vec![failed("a", 9, 3, 1), good("a", 10)]), 0);
        assert_eq!(exit(3, vec![failed("a", 1, 3, 7), failed("b", 2, 4, 5), good("c", 3)]), 4);
        assert_eq!(exit(2, vec![good("a", 1)]), 1);
        assert_eq!(exit(0, Vec::new()), 1);
        assert_eq!(exit(1, vec![AllocStub { job_version: 1, ..good("a", 1) }]), 1);
    }

    #[test]
    fn work_that_is_collected_between_two_looks_is_not_called_lost() {
        let mut run = Run::default();
        run.allocs.insert("1".to_owned(), alloc("a", 1, "running", Vec::new()));
        run.take(Sight::default());
        assert!(of(&run, "j", true).unwrap_err().message.contains("the outcome is unknown"));
    }

    #[test]
    fn only_a_stop_from_outside_counts_as_one() {
        let sidecar = task(false, &["Main Tasks Dead", "Killing"], 130, 2);
        assert_eq!(exit(1, vec![alloc("a", 1, "complete", vec![task(false, &[], 0, 1), sidecar])]), 0);
        assert_eq!(exit(1, vec![alloc("a", 1, "complete", vec![task(false, &["Killing"], 0, 1)])]), 1);
        assert_eq!(exit(1, vec![alloc("a", 1, "complete", Vec::new())]), 1);
        assert_eq!(exit(1, vec![alloc("a", 1, "lost", vec![TaskState::default()])]), 1);
    }
}

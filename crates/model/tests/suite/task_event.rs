//! Equal events of tasks share their memory.

use model::codec::{decode, encode};
use model::{EventFacts, EventKind, TaskEvent};

#[test]
fn decoded_events_share_their_facts_until_one_changes() {
    let again = |time_ns| {
        let mut event = TaskEvent::new(EventKind::Terminated, time_ns, "Exit Code: 3".into());
        event.exit_code = 3;
        let decoded: TaskEvent = decode(&encode(&event)).unwrap();
        assert_eq!(decoded, event);
        decoded
    };
    let (first, mut second) = (again(1), again(2));
    assert!(std::ptr::eq::<EventFacts>(&*first, &*second));
    second.fails_task = true;
    assert!(!first.fails_task && !again(3).fails_task);
    assert!(decode::<TaskEvent>(&encode(&second)).unwrap().fails_task);
}

#[test]
fn a_lost_disk_is_remembered_until_a_user_restarts_the_task() {
    let event = |kind, text: &str| model::TaskEvent::new(kind, 1, text.to_owned());
    let mut task = model::alloc::task_state::TaskState::default();
    task.push(event(model::EventKind::EphemeralDisk, "Started with empty directories: node a is gone"));
    for is_lost in [true, false] {
        for _ in 0..20 {
            task.push(event(
                model::EventKind::RestartSignaled,
                "Template with change_mode restart re-rendered",
            ));
            assert_eq!(task.lost_disk().is_some(), is_lost);
        }
        task.push(event(model::EventKind::RestartSignaled, "User requested task to restart"));
    }
}

#[test]
fn a_kill_for_memory_outlasts_the_later_events_of_an_hour() {
    const MINUTE_NS: i64 = 60_000_000_000;
    let exit = |minute: i64, oom_killed: bool| {
        let mut event = TaskEvent::new(EventKind::Terminated, minute * MINUTE_NS, String::new());
        event.details.insert(TaskEvent::OOM_KILLED.into(), oom_killed.to_string());
        event
    };
    let mut task = model::TaskState::default();
    task.push(exit(0, true));
    (1..60).for_each(|minute| task.push(exit(minute, false)));
    assert_eq!(task.last_oom_kill(), Some(&exit(0, true)));
    task.push(exit(60, false));
    assert_eq!(task.last_oom_kill(), None);
}

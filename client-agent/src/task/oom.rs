//! The event for an OOM kill that has not ended its task.

use model::{EventKind, TaskEvent, TaskState};

use super::event;

const DETAIL: &str = "oom_kills";

/// `kills` counts from the task's last start.
pub(crate) fn killed(now_ns: i64, kills: u64) -> TaskEvent {
    let what = if kills == 1 { "a process".to_owned() } else { format!("{kills} processes") };
    let text = format!("OOM kill: the kernel has killed {what} of the task for lack of memory");
    let mut event = event::told(EventKind::Driver, now_ns, &text);
    event.details.insert(DETAIL.to_owned(), kills.to_string());
    event
}

/// The kills since the task's last start that its events name.
pub(super) fn told(state: &TaskState) -> u64 {
    let mut of_run = state.events.iter().rev().take_while(|event| event.kind != EventKind::Started);
    of_run.find_map(|event| event.details.get(DETAIL)?.parse().ok()).unwrap_or(0)
}

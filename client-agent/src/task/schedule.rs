//! Tells when a task's `schedule` block lets it run.

use std::future;
use std::sync::Arc;
use std::time::Duration;

use jiff::tz::TimeZone;
use model::job::schedule::{ScheduleError, Windows};
use model::{Allocation, Task};
use tokio::sync::watch;

use crate::clock::now_ns;

const MINUTE_NS: i64 = 60_000_000_000;

/// The error for a task whose schedule cannot be used.
pub(super) fn refusal(task: &Task) -> Option<String> {
    task.schedule.as_ref()?;
    mistakes::schedule_refusal(task, TimeZone::system().iana_name().unwrap_or("UTC"))
}

/// False only outside of a valid schedule. A task with an invalid one goes on to be refused.
pub(super) fn allows(task: &Task) -> bool {
    windows(task).and_then(Result::ok).is_none_or(|windows| windows.is_open(now_ns()))
}

/// Waits until [`allows`] gives `wanted`. Cancel-safe.
pub(super) async fn until(mut alloc: watch::Receiver<Arc<Allocation>>, name: &str, wanted: bool) {
    loop {
        let current = Arc::clone(&alloc.borrow_and_update());
        let task = current.group().and_then(|group| group.tasks.iter().find(|task| task.name == name));
        if task.is_none_or(allows) == wanted {
            return;
        }
        // Windows open and close at whole minutes. A longer sleep would miss that the machine's clock was set.
        let pause = Duration::from_nanos((MINUTE_NS - now_ns().rem_euclid(MINUTE_NS)).unsigned_abs());
        tokio::select! {
            () = tokio::time::sleep(pause), if task.is_some_and(|task| task.schedule.is_some()) => {}
            changed = alloc.changed() => if changed.is_err() { future::pending().await },
        }
    }
}

fn windows(task: &Task) -> Option<Result<Windows, ScheduleError>> {
    let cron = task.schedule.as_ref()?.cron.as_ref()?;
    Some(cron.windows(TimeZone::system().iana_name().unwrap_or("UTC")))
}

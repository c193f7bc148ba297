//! `max_run_duration`: limits how long a batch allocation may run, counted from its arrival on the node.
//!
//! At the limit all tasks are killed and no `poststop` task starts. Kill timeouts and shutdown delays still apply.
//! The allocation ends as complete, not as failed.

use std::time::Duration;

use super::record::AllocRecord;
use super::task_set::TaskSet;
use crate::clock::surely_passed_ns;

/// Records that the limit has passed, before any task is killed. Returns the time left while the timer runs. The limit
/// is read on every call because an in-place update can change it.
pub(super) async fn enforce(record: &mut AllocRecord, tasks: &TaskSet) -> Option<Duration> {
    let limit = record.alloc().group()?.max_run_duration?;
    if record.kill_reason().is_some() || tasks.all_dead() {
        return None;
    }
    let left_ns = limit.0.saturating_sub(surely_passed_ns().saturating_sub(record.row().began_ns));
    if left_ns > 0 {
        return Some(Duration::from_nanos(left_ns.unsigned_abs()));
    }
    log_alloc!(info, record.alloc(), "stopping allocation: max_run_duration exceeded");
    record.mark_max_run_duration_exceeded().await;
    None
}

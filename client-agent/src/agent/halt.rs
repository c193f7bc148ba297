//! Stops all tasks because the machine shuts down. It needs no server, and the allocations go on after the boot.

use std::time::Duration;

use model::Allocation;
use tokio::time::{sleep, timeout};

use crate::alloc::context::AllocContext;

/// How long the drivers may take, on top of the times that the jobs ask for.
const DRIVER_TIME: Duration = Duration::from_secs(10);
/// How long a server may take to accept the last events. The next agent sends what is left.
const REPORT_TIME: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(50);

pub(super) async fn all_tasks(context: &AllocContext) {
    tracing::info!("the machine is shutting down; stopping all tasks");
    let (halts, kill_max_ns) = (&context.tasks.halts, context.tasks.max_kill_timeout_ns);
    let listings = context.registry.all();
    let stops = listings.iter().map(|(_, listing)| longest_stop(&listing.alloc.borrow(), kill_max_ns));
    let limit = stops.max().unwrap_or_default() + DRIVER_TIME;
    for halt in [&halts.workloads, &halts.plugins] {
        if timeout(limit, halt.carry_out()).await.is_err() {
            tracing::error!(?limit, "timed out waiting for tasks to stop");
        }
    }
    let reported = async {
        sleep(LOOK_EVERY).await;
        while context.outbox.len() > 0 && context.contact.borrow().is_none() {
            sleep(LOOK_EVERY).await;
        }
    };
    if timeout(REPORT_TIME, reported).await.is_err() {
        tracing::warn!("no server has accepted the last status of the tasks");
    }
}

/// The time that the tasks take if they stop one after the other, and each uses all that the node allows.
fn longest_stop(alloc: &Allocation, kill_max_ns: i64) -> Duration {
    let Some(group) = alloc.group() else { return Duration::ZERO };
    let of_tasks = group.tasks.iter().flat_map(|task| {
        let pre_stop_ns = task.pre_stop.as_ref().map_or(0, |block| block.timeout_ns().min(kill_max_ns));
        [task.shutdown_delay_ns, pre_stop_ns, kill_max_ns]
    });
    of_tasks.chain(group.shutdown_delay_ns).map(|ns| Duration::from_nanos(ns.max(0).unsigned_abs())).sum()
}

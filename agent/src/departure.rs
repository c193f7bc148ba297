//! What happens to a node's tasks before its agent ends. Unless they are drained or the machine shuts down, they run on.

use std::time::{Duration, Instant};

use client_agent::ClientAgent;
use config::Config;
use model::node::DrainStrategy;

use super::systemd;

/// How long the log sinks get after a drain without a deadline.
const SINK_TIME_MAX: Duration = Duration::from_secs(3_600);

/// `leaves` says that `leave_on_interrupt` or `leave_on_terminate` applies.
pub(super) async fn prepare(client: &ClientAgent, config: &Config, leaves: bool) {
    let began = Instant::now();
    let mut deadline = Duration::ZERO;
    if let Some(drain) = config.client.drain_on_shutdown.as_ref().filter(|_| leaves) {
        if !drain.force {
            deadline = if drain.deadline.is_zero() { SINK_TIME_MAX } else { drain.deadline };
        }
        let deadline_ns =
            if drain.force { -1 } else { i64::try_from(drain.deadline.as_nanos()).unwrap_or(i64::MAX) };
        let drain =
            DrainStrategy { deadline_ns, ignore_system_jobs: drain.ignore_system_jobs, ..Default::default() };
        systemd::with_more_time(client.drain(drain)).await;
    }
    // A drain leaves protected groups running, and the shutdown may have begun during it.
    if systemd::is_shutting_down().await {
        systemd::with_more_time(client.halt_tasks()).await;
    } else if let allocations @ 1.. = client.stats().running
        && !config.dev_mode
    {
        tracing::warn!(
            allocations,
            "the tasks run on without their agent; start it again before the machine shuts down, or they get no \
             pre_stop and no stop in order"
        );
    }
    // A drained machine may be deleted next, with all that its sinks lack.
    systemd::with_more_time(client.finish_shipping(deadline.saturating_sub(began.elapsed()))).await;
}

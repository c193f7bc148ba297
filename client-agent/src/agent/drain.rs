//! `drain_on_shutdown`: asks the servers to drain the node, and waits until its work has moved.

use std::time::Duration;

use model::node::DrainStrategy;
use tokio::time::{Instant, sleep, timeout};

use crate::alloc::context::AllocContext;
use crate::peers::api_client;

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// How long the agent waits for servers that are away, or too old to know the request.
const SILENCE_MAX: Duration = Duration::from_secs(20);
/// How long tasks may take to end after the drain's deadline, on top of their kill timeout.
const STOP_TIME: Duration = Duration::from_secs(60);

pub(super) async fn before_shutdown(context: &AllocContext, drain: DrainStrategy) {
    tracing::info!("draining the node before the agent ends");
    let nanos = |ns: i64| Duration::from_nanos(ns.max(0).unsigned_abs());
    let limit = nanos(drain.deadline_ns) + nanos(context.tasks.max_kill_timeout_ns) + STOP_TIME;
    let limit = if drain.deadline_ns == 0 { Duration::MAX } else { limit };
    let ignores_system_jobs = drain.ignore_system_jobs;
    context.tasks.node.change(|node| node.shutdown_drain = Some(drain));
    match timeout(limit, until_drained(context, ignores_system_jobs)).await {
        Ok(true) => tracing::info!("the node is drained"),
        Ok(false) => tracing::warn!("no server drains the node; its tasks run on"),
        Err(_) => tracing::warn!(
            "the drain's deadline has passed; some tasks run on, or their disks were not fetched"
        ),
    }
}

/// Returns false if the servers do not drain the node, or an operator has cancelled that.
async fn until_drained(context: &AllocContext, ignores_system_jobs: bool) -> bool {
    let mut heard = Instant::now();
    while heard.elapsed() < SILENCE_MAX {
        sleep(LOOK_EVERY).await;
        // Looked at first, so that the answer knows of all that the node has reported.
        let is_empty = !runs_any(context, ignores_system_jobs) && context.outbox.len() == 0;
        let Ok(Some((node, has_awaited_disks))) = timeout(SILENCE_MAX, own_node(context)).await else {
            continue;
        };
        let is_closed = node["SchedulingEligibility"] == "ineligible";
        if is_closed && is_empty && !has_awaited_disks {
            return true;
        }
        if node["Drain"] == true || is_closed && node["LastDrain"]["Status"] == "complete" {
            heard = Instant::now();
        }
    }
    false
}

fn runs_any(context: &AllocContext, ignores_system_jobs: bool) -> bool {
    context.registry.all().into_iter().any(|(_, listing)| {
        let stays = ignores_system_jobs && listing.alloc.borrow().job.kind.runs_on_every_node();
        !stays && !listing.update.borrow().client_status.terminal()
    })
}

/// The node as the servers see it, and whether another node may still have to fetch a disk from it.
async fn own_node(context: &AllocContext) -> Option<(serde_json::Value, bool)> {
    let tasks = &context.tasks;
    let target = format!("/v1/node/{}", tasks.node.id());
    let answer = api_client::get(&tasks.http_address, &tasks.access.token(), &target).await.ok()?;
    let has_awaited_disks = answer.headers.contains_key("x-drover-awaited-disks");
    Some((serde_json::from_slice(&answer.whole().await.ok()?).ok()?, has_awaited_disks))
}

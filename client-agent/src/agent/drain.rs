//! `drain_on_shutdown`: asks the servers to drain the node, and waits until its work has moved.

use std::time::Duration;

use model::node::DrainStrategy;
use model::{Allocation, JobType};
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
        Err(_) => tracing::warn!("some tasks have outlasted the drain's deadline, and run on"),
    }
}

/// Returns false if the servers do not drain the node, or an operator has cancelled that.
async fn until_drained(context: &AllocContext, ignores_system_jobs: bool) -> bool {
    let mut heard = Instant::now();
    let migrates = |alloc: &Allocation| alloc.group().is_some_and(|group| group.ephemeral_disk.migrate);
    let allocs = context.registry.all().into_iter().map(|(_, own)| own.alloc.borrow().clone());
    let mut disks: Vec<_> = allocs.filter(|alloc| migrates(alloc)).collect();
    while heard.elapsed() < SILENCE_MAX {
        sleep(LOOK_EVERY).await;
        let target = format!("/v1/node/{}", context.tasks.node.id());
        let Ok(Some(node)) = timeout(SILENCE_MAX, ask(context, &target)).await else { continue };
        let is_closed = node["SchedulingEligibility"] == "ineligible";
        let runs = context.registry.all().into_iter().any(|(_, own)| {
            let stays = ignores_system_jobs
                && matches!(own.alloc.borrow().job.kind, JobType::System | JobType::Sysbatch);
            !stays && !own.update.borrow().client_status.terminal()
        });
        if is_closed && !runs && context.outbox.len() == 0 {
            while let Some(alloc) = disks.last()
                && timeout(SILENCE_MAX, is_awaited(context, alloc)).await != Ok(Some(true))
            {
                disks.pop();
            }
            if disks.is_empty() {
                return true;
            }
        }
        if node["Drain"] == true || is_closed && node["LastDrain"]["Status"] == "complete" {
            heard = Instant::now();
        }
    }
    false
}

/// True if the allocation has a successor that has not started, and so may still have to fetch its disk.
async fn is_awaited(context: &AllocContext, alloc: &Allocation) -> Option<bool> {
    let target = |id: &str| format!("/v1/allocation/{id}?namespace={}", alloc.namespace);
    let own = ask(context, &target(&alloc.id.to_string())).await?;
    let next = ask(context, &target(own["NextAllocation"].as_str().filter(|id| !id.is_empty())?)).await?;
    Some(next["DesiredStatus"] == "run" && next["ClientStatus"] == "pending")
}

async fn ask(context: &AllocContext, target: &str) -> Option<serde_json::Value> {
    let tasks = &context.tasks;
    let answer = api_client::get(&tasks.http_address, &tasks.access.token(), target).await.ok()?;
    serde_json::from_slice(&answer.whole().await.ok()?).ok()
}

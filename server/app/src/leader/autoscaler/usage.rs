//! The source `nomad-apm`: asks the agents what a group's running allocations use.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::client::AllocUsage;
use bytes::Bytes;
use controllers::autoscale::{Usage, running};
use futures::{FutureExt, StreamExt, TryStreamExt};
use http::Method;
use model::{Allocation, ClientStatus, JobKey};
use tokio::time::Instant;

use super::sources::SourceError;
use crate::App;
use crate::nodes::route_to_agent::ask_agent_as_server;
use crate::requests::message::Body;

const TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: usize = 8 << 20;
/// Allocations of one group that are asked about at a time.
const CALLS_MAX: usize = 32;
/// How long checks share a measurement. An agent reports the CPU time since it was last asked, so a second question
/// right after the first would see an idle task.
const SHARED_FOR: Duration = Duration::from_millis(500);

type Measured = Result<Vec<Usage>, SourceError>;
type Slot = Arc<tokio::sync::Mutex<Option<(Instant, Measured)>>>;

/// The last measurement of each group.
#[derive(Default)]
pub(super) struct Usages(parking_lot::Mutex<BTreeMap<(JobKey, String), Slot>>);

impl Usages {
    /// Fails unless every running allocation was measured.
    pub(super) async fn of_group(&self, app: &Arc<App>, job: JobKey, group: String) -> Measured {
        let slot = self.0.lock().entry((job.clone(), group.clone())).or_default().clone();
        let mut last = slot.lock().await;
        if let Some((_, measured)) = last.as_ref().filter(|(at, _)| at.elapsed() < SHARED_FOR) {
            return measured.clone();
        }
        let measured = measure(app, &job, &group).await;
        *last = Some((Instant::now(), measured.clone()));
        measured
    }

    pub(super) fn forget_old(&self) {
        let is_old = |slot: &Slot| {
            slot.try_lock().is_ok_and(|last| last.as_ref().is_none_or(|(at, _)| at.elapsed() >= SHARED_FOR))
        };
        self.0.lock().retain(|_, slot| Arc::strong_count(slot) > 1 || !is_old(slot));
    }
}

async fn measure(app: &Arc<App>, job: &JobKey, group: &str) -> Measured {
    let allocs: Vec<Arc<Allocation>> = {
        let state = app.state();
        // The others' usage would stand for the whole group's.
        let is_missing = |alloc: &Allocation| {
            let is_unknown = alloc.client_status == ClientStatus::Unknown && !alloc.terminal();
            alloc.task_group == group && is_unknown && alloc.next_allocation.is_nil()
        };
        if let Some(alloc) = state.allocs_of_job(job).find(|alloc| is_missing(alloc)) {
            let why = "its node is disconnected".to_owned();
            return Err(SourceError::NoUsage { alloc: alloc.name.clone(), why });
        }
        state.job(job).into_iter().flat_map(|job| running(&state, job, group)).cloned().collect()
    };
    let mut calls = Vec::new();
    for alloc in &allocs {
        let call = async move {
            let answer = tokio::time::timeout(TIMEOUT, usage_of(app, alloc)).await;
            let answer = answer.unwrap_or_else(|_| Err("its agent has not answered in time".to_owned()));
            answer.map_err(|why| SourceError::NoUsage { alloc: alloc.name.clone(), why })
        };
        calls.push(call.boxed());
    }
    // In order, so that the same allocation is named each time.
    futures::stream::iter(calls).buffered(CALLS_MAX).try_collect().await
}

async fn usage_of(app: &Arc<App>, alloc: &Allocation) -> Result<Usage, String> {
    let target = format!("/v1/client/allocation/{}/stats", alloc.id);
    let asked = ask_agent_as_server(app, alloc.node_id, Method::GET, &target, Bytes::new());
    let response = asked.await.map_err(|error| error.text())?;
    let body = collect(response.body).await?;
    if !response.status.is_success() {
        return Err(String::from_utf8_lossy(&body).into_owned());
    }
    let used: AllocUsage = api::json::from_slice(&body).map_err(|error| error.to_string())?;
    if used.tasks.is_empty() {
        return Err("none of its tasks runs".to_owned());
    }
    let tasks = || alloc.resources.tasks.values();
    Ok(Usage {
        cpu_percent: used.resource_usage.cpu.percent,
        cpu_mhz: used.resource_usage.cpu.total_ticks,
        memory_bytes: used.resource_usage.memory.usage,
        reserved_mhz: tasks().map(|task| task.cpu_shares).sum(),
        reserved_mib: tasks().map(|task| task.memory_mb).sum(),
    })
}

async fn collect(body: Body) -> Result<Vec<u8>, String> {
    let mut parts = match body {
        Body::Full(bytes) => return Ok(bytes.into()),
        Body::Stream(parts) => parts,
    };
    let mut body = Vec::new();
    while let Some(part) = parts.next().await {
        body.extend_from_slice(&part.map_err(|error| error.to_string())?);
        if body.len() > ANSWER_BYTES_MAX {
            return Err("its agent's answer is too long".to_owned());
        }
    }
    Ok(body)
}

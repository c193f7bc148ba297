//! The node's usage, its metadata that is set at run time, and an operator's admission and repair.

use std::sync::Arc;

use model::node::call_back::{Arrival, PORTS_MAX};
use model::shell::drover;
use model::{Allocation, TaskRunState};
use serde::Deserialize;

use super::HttpAnswer;
use super::query::Query;
use super::responder::Responder;
use crate::api::stats::history::Subject;
use crate::node::live::{DynamicMeta, MetaError};

#[derive(Deserialize, Default)]
#[serde(default)]
struct ApplyBody {
    #[serde(alias = "meta", rename = "Meta")]
    meta: Option<DynamicMeta>,
}

/// `GET /v1/client/stats`
pub(super) async fn stats(responder: &Arc<Responder>, query: &Query) -> HttpAnswer {
    let mut usage = Arc::unwrap_or_clone(crate::api::stats::host::host(responder).await);
    if query.get("history") == "true" {
        usage["History"] = responder.history.sum([Subject::Host]);
    }
    HttpAnswer::json(&usage)
}

/// `POST /v1/client/metadata`: sets keys, and removes those that are `null`.
pub(super) async fn apply_metadata(responder: &Responder, body: &[u8]) -> HttpAnswer {
    if body.iter().all(u8::is_ascii_whitespace) {
        return HttpAnswer::text(400, "Request body is empty");
    }
    let asked: ApplyBody = match serde_json::from_slice(body) {
        Ok(asked) => asked,
        Err(error) => return HttpAnswer::text(400, error.to_string()),
    };
    match responder.node.apply(&asked.meta.unwrap_or_default(), &responder.store).await {
        Ok(()) => HttpAnswer::json(&responder.node.metadata()),
        Err(MetaError::Store(error)) => HttpAnswer::text(500, error.to_string()),
        Err(error) => HttpAnswer::text(400, error.to_string()),
    }
}

/// `PUT /v1/client/admit`
pub(super) async fn admit(responder: &Responder) -> HttpAnswer {
    if let Err(error) = responder.firmware.admit() {
        return HttpAnswer::text(500, format!("cannot record the firmware UUID: {error}"));
    }
    responder.damaged_files.report().await;
    HttpAnswer::json(&serde_json::json!({}))
}

/// `PUT /v1/client/call`
pub(super) async fn call(body: &[u8]) -> HttpAnswer {
    let asked: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let targets = serde_json::from_value::<Vec<std::net::SocketAddr>>(asked["Addresses"].clone());
    let Some(targets) = targets.ok().filter(|targets| targets.len() <= PORTS_MAX) else {
        return HttpAnswer::text(
            400,
            format!("Addresses must be a list of at most {PORTS_MAX} IP addresses with ports"),
        );
    };
    let arrivals =
        futures::future::join_all(targets.into_iter().map(drivers::network::probe::echo::call)).await;
    HttpAnswer::json(
        &serde_json::json!({ "LargestPackets": Vec::from_iter(arrivals.into_iter().map(Arrival::bytes)) }),
    )
}

/// `PUT /v1/client/repair`
pub(super) async fn repair(responder: &Responder, body: &[u8]) -> HttpAnswer {
    let asked: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let volume = asked["Volume"].as_str().unwrap_or_default();
    // The task may have the last copy of the data in its memory, so the agent does not restart it unasked.
    if let Some(alloc) = running_with(responder, volume)
        && responder.volumes.has_lost_its_directory(volume).await
    {
        let restart = drover("alloc restart").namespace(&alloc.namespace).argument(alloc.id.short());
        let text = format!(
            "{} still runs with the volume's former directory, and would go on writing there. Save what it holds, run \
             `{restart}`, and repeat this command",
            alloc.name
        );
        return HttpAnswer::text(400, text);
    }
    let repaired = match volume {
        "" => responder.damaged_files.repair(&responder.volumes).await,
        name => responder.volumes.confirm(name).await.map(|()| Vec::new()),
    };
    match repaired {
        Ok(files) => HttpAnswer::json(&serde_json::json!({ "Files": files })),
        Err(error) => HttpAnswer::text(500, error),
    }
}

/// An allocation with a running task that has mounted this host volume.
fn running_with(responder: &Responder, volume: &str) -> Option<Arc<Allocation>> {
    responder.registry.all().into_iter().find_map(|(_, listing)| {
        let (alloc, update) = (listing.alloc.borrow().clone(), listing.update.borrow());
        let group = alloc.group()?;
        let is_the_volume = |label: &String| {
            group
                .volumes
                .get(label)
                .is_some_and(|request| request.source_of(alloc.index().unwrap_or(0)) == volume)
        };
        let is_using = group.tasks.iter().any(|task| {
            task.volume_mounts.iter().any(|mount| is_the_volume(&mount.volume))
                && update
                    .task_states
                    .get(&task.name)
                    .is_some_and(|state| state.state == TaskRunState::Running)
        });
        (is_using && alloc.mounts(volume)).then(|| Arc::clone(&alloc))
    })
}

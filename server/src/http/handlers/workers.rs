//! Handlers that read and change a server's scheduler workers at run time.

use std::sync::Arc;

use api::agent::{Schedulers, SchedulersConfig, Worker};

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
use app::servers::workers::{KINDS, Workers};

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (busy, workers) = (app.leads(), app.leader.workers.borrow());
    let worker = |number: usize| Worker {
        enabled_schedulers: workers.kinds.clone(),
        id: format!("{}-{number}", app.raft.server_id()),
        started: api::time::rfc3339(app.started_ns),
        status: if busy { "Running" } else { "Paused" }.to_owned(),
        workload_status: if busy { "WaitingToDequeue" } else { "Paused" }.to_owned(),
    };
    let answer = Schedulers { schedulers: (0..workers.count).map(worker).collect(), server_id: name(app) };
    Ok(request.respond(&answer))
}

pub(crate) async fn config(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let workers = app.leader.workers.borrow();
    let answer = SchedulersConfig {
        enabled_schedulers: workers.kinds.clone(),
        num_schedulers: i64::try_from(workers.count).unwrap_or(i64::MAX),
        server_id: name(app),
    };
    Ok(request.respond(&answer))
}

/// The setting holds for this server until it restarts.
pub(crate) async fn set_config(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: SchedulersConfig = api::json::from_slice(&request.body)?;
    let most = std::thread::available_parallelism().map_or(1, usize::from).max(app.options.workers);
    let kinds = body.enabled_schedulers;
    let known =
        kinds.iter().any(|kind| kind == "_core") && kinds.iter().all(|kind| KINDS.contains(&kind.as_str()));
    let count = usize::try_from(body.num_schedulers).ok().filter(|count| known && *count <= most);
    let workers =
        Workers { count: count.ok_or_else(|| ApiError::BadRequest("Invalid request".into()))?, kinds };
    if workers.count == 0 || !KINDS.iter().all(|kind| workers.take(kind)) {
        tracing::warn!(
            ?workers,
            "only the leader schedules: while this server leads, evaluations without a worker wait"
        );
    }
    app.leader.workers.send_replace(workers);
    config(app, request).await
}

fn name(app: &HttpApp) -> String {
    format!("{}.{}", app.options.raft.name, app.options.raft.region)
}

//! Requests to a running allocation: signal and restart its tasks.

use std::sync::Arc;

use model::TaskRunState;
use serde::Deserialize;
use serde_json::json;
use supervisor::parse_signal;
use tokio::sync::oneshot;

use super::HttpAnswer;
use super::query::Query;
use super::responder::Responder;
use crate::alloc::command::AllocCommand;
use crate::alloc::registry::Listing;
use crate::api::stats::history::Subject;
use crate::api::{fs, stats};
use crate::task::templates::inquiries::{Currency, is_rolling};

fn find(responder: &Responder, id: &str) -> Result<Arc<Listing>, HttpAnswer> {
    fs::find(responder, id).map_err(|error| HttpAnswer::text(error.status, error.text))
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct SignalBody {
    #[serde(alias = "task", rename = "Task")]
    task: String,
    #[serde(alias = "signal", rename = "Signal")]
    signal: String,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct RestartBody {
    #[serde(alias = "taskName", rename = "TaskName")]
    task_name: String,
    #[serde(alias = "allTasks", rename = "AllTasks")]
    all_tasks: bool,
}

fn one(task: String) -> Option<String> {
    Some(task).filter(|task| !task.is_empty())
}

async fn ask(
    listing: &Listing,
    make: impl FnOnce(oneshot::Sender<Result<(), String>>) -> AllocCommand,
) -> Result<(), String> {
    let (reply, answer) = oneshot::channel();
    // If the allocation is being removed, the reply channel is dropped, which is handled below.
    let _ = listing.commands.send(make(reply)).await;
    answer.await.unwrap_or_else(|_| Err("the allocation has been removed".to_owned()))
}

async fn command(
    listing: &Listing,
    make: impl FnOnce(oneshot::Sender<Result<(), String>>) -> AllocCommand,
) -> HttpAnswer {
    match ask(listing, make).await {
        Ok(()) => HttpAnswer::json(&json!({"Index": 0})),
        Err(error) => HttpAnswer::text(500, error),
    }
}

/// `PUT /v1/client/allocation/:id/signal`.
pub(super) async fn signal(responder: &Responder, id: &str, body: &[u8]) -> HttpAnswer {
    if body.is_empty() {
        return HttpAnswer::text(400, "Failed to decode body: Request body is empty");
    }
    let asked: SignalBody = match serde_json::from_slice(body) {
        Ok(asked) => asked,
        Err(error) => return HttpAnswer::text(400, format!("Failed to decode body: {error}")),
    };
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(answer) => return answer,
    };
    // Nomad's raw_exec sends SIGINT for an unknown signal and returns 200.
    let signal = parse_signal(&asked.signal).unwrap_or(nix::sys::signal::Signal::SIGINT);
    command(&listing, |reply| AllocCommand::Signal { task: one(asked.task), signal, reply }).await
}

/// `PUT /v1/client/allocation/:id/restart`; every method and an empty body are accepted, as recorded.
pub(super) async fn restart(responder: &Responder, id: &str, body: &[u8]) -> HttpAnswer {
    let asked: RestartBody = match body {
        [] => RestartBody::default(),
        body => match serde_json::from_slice(body) {
            Ok(asked) => asked,
            Err(error) => return HttpAnswer::text(400, format!("Failed to decode body: {error}")),
        },
    };
    if asked.all_tasks && !asked.task_name.is_empty() {
        return HttpAnswer::text(500, "task name cannot be set when restarting all tasks");
    }
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(answer) => return answer,
    };
    if asked.all_tasks {
        let why = format!("{} all tasks to restart", model::TaskEvent::BY_USER);
        return command(&listing, |reply| AllocCommand::RestartAll { why, reply }).await;
    }
    let whom = if asked.task_name.is_empty() { "running tasks" } else { "task" };
    let why = format!("{} {whom} to restart", model::TaskEvent::BY_USER);
    command(&listing, |reply| AllocCommand::Restart {
        task: one(asked.task_name),
        why,
        failure: false,
        reply,
    })
    .await
}

/// `GET /v1/client/allocation/:id/stats`, for all tasks or one. An unknown task has zero usage.
pub(super) async fn stats(responder: &Arc<Responder>, id: &str, query: &Query) -> HttpAnswer {
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(answer) => return answer,
    };
    let (id, task) = (listing.update.borrow().id, query.get("task"));
    let mut usage = stats::alloc::usage(responder, id, &listing, task).await;
    if query.get("history") == "true" {
        let tasks = listing.tasks.iter().filter(|name| task.is_empty() || *name == task);
        usage["History"] = responder.history.sum(tasks.map(|name| Subject::Task(id, name.clone())));
    }
    HttpAnswer::json(&usage)
}

/// `GET /v1/client/allocation/:id/gc`: removes the directory of an allocation that has ended.
pub(super) async fn collect(responder: &Responder, id: &str) -> HttpAnswer {
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(answer) => return answer,
    };
    match ask(&listing, AllocCommand::Collect).await {
        Ok(()) => HttpAnswer::empty(),
        Err(error) => HttpAnswer::text(500, error),
    }
}

/// `GET /v1/client/gc`: removes the directories of all allocations that have ended, but no disk that a successor may need.
pub(super) async fn collect_all(responder: &Responder) -> HttpAnswer {
    for (_, listing) in responder.registry.all() {
        let has_ended = listing.update.borrow().client_status.terminal();
        if has_ended && !crate::alloc::gc::keeps_data(&responder.alloc_dir, &listing) {
            // Skip allocations that cannot be collected.
            let _ = ask(&listing, AllocCommand::Collect).await;
        }
    }
    HttpAnswer::empty()
}

/// `GET /v1/client/allocation/:id/checks`
pub(super) fn checks(responder: &Responder, id: &str) -> HttpAnswer {
    match find(responder, id) {
        Ok(listing) => HttpAnswer::json(&listing.checks.json()),
        Err(answer) => answer,
    }
}

/// `GET /v1/client/allocation/:id/templates`
pub(super) async fn templates(responder: &Responder, id: &str) -> HttpAnswer {
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(answer) => return answer,
    };
    let alloc = listing.alloc.borrow().clone();
    // A task has no state yet just after the agent's start.
    let may_run = |name| {
        listing.update.borrow().task_states.get(name).is_none_or(|task| task.state == TaskRunState::Running)
    };
    let mut asked = Vec::new();
    for task in alloc.group().into_iter().flat_map(|group| &group.tasks) {
        if task.templates.iter().any(is_rolling) && may_run(&task.name) {
            asked.push(responder.inquiries.ask(alloc.id.to_string(), task.name.clone()));
        }
    }
    let found = futures::future::join_all(asked).await;
    let (pending, lacks_data) = (found.contains(&Currency::Pending), found.contains(&Currency::LacksData));
    HttpAnswer::json(&json!({"Pending": pending, "LacksData": lacks_data}))
}

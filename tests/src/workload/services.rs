//! Places, scales and stops services. Each service belongs to one worker.

use std::collections::BTreeMap;
use std::sync::Arc;

use reqwest::Method;
use serde_json::{Value, json};

use super::{Wanted, WorkerContext};
use crate::job::raw_exec;

/// Maximum number of running services per worker.
const OPEN_MAX: usize = 6;
/// Maximum count of a service.
const COUNT_MAX: u64 = 4;

/// Precedes the allocation name in a task's command line, so that its process can be found.
pub const MARK: &str = "copy:";

/// A job whose allocations are large enough to fill nodes.
fn body(id: &str, kind: &str, count: u64) -> Value {
    let mark = format!("{MARK}${{NOMAD_ALLOC_NAME}}");
    let mut body = match kind {
        "batch" => raw_exec(id, kind, count, "/bin/sleep", &["0.2"]),
        _ => raw_exec(id, kind, count, "/bin/sh", &["-c", "while :; do sleep 2; done", &mark]),
    };
    body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"] = json!({ "CPU": 200, "MemoryMB": 64 });
    body
}

pub(super) async fn work(context: Arc<WorkerContext>, worker: usize) {
    let mut open: BTreeMap<String, u64> = BTreeMap::new();
    let mut number = 0;
    while context.turn().await {
        let choice = context.mint.below(4);
        let full = open.len() >= OPEN_MAX;
        let any = usize::try_from(context.mint.below(open.len() as u64)).unwrap_or(0);
        let known = open.keys().nth(any).cloned();
        let (id, wanted, request) = match (known, choice) {
            (Some(id), 0) => {
                let url = format!("{}/v1/job/{id}", context.any_server());
                (id, Wanted::Stopped, (Method::DELETE, url, None))
            }
            (Some(id), 1) => {
                let count = 1 + context.mint.below(COUNT_MAX);
                let url = format!("{}/v1/jobs", context.any_server());
                let body = body(&id, "service", count);
                (id, Wanted::Running(count), (Method::PUT, url, Some(body)))
            }
            _ if full => continue,
            (_, choice) => {
                number += 1;
                let (kind, id) = match choice {
                    3 => ("batch", format!("brief-{worker}-{number}")),
                    _ => ("service", format!("service-{worker}-{number}")),
                };
                let count = 1 + context.mint.below(COUNT_MAX);
                let url = format!("{}/v1/jobs", context.any_server());
                let body = body(&id, kind, count);
                (id, Wanted::Running(count), (Method::PUT, url, Some(body)))
            }
        };
        let (method, url, body) = request;
        let answer = context.http.ask(method, url, body.as_ref()).await;
        let done = answer.is_ok_and(|answer| answer.ok());
        if done {
            context.answered();
        }
        context.record().services.insert(id.clone(), if done { wanted } else { Wanted::Unknown });
        match wanted {
            Wanted::Running(count) if done && !id.starts_with("brief-") => drop(open.insert(id, count)),
            _ => drop(open.remove(&id)),
        }
    }
}

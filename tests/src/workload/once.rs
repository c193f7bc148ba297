//! Registers jobs with unique names, reads some back from another server, and stops some.

use std::sync::Arc;

use reqwest::Method;

use super::{Wanted, WorkerContext};
use crate::job::unplaceable;

/// Prefix of the job names.
pub const PREFIX: &str = "once-";
/// One in this many jobs is stopped.
const STOPPED: u64 = 4;
/// One in this many jobs is read back immediately.
const READ_BACK: u64 = 3;

pub(super) async fn work(context: Arc<WorkerContext>, worker: usize) {
    let mut number = 0;
    while context.turn().await {
        number += 1;
        // Include the seed, or a job from an earlier run on this cluster could hide a lost write.
        let id = format!("{PREFIX}{}-{worker}-{number}", context.options.seed);
        let url = format!("{}/v1/jobs", context.any_server());
        let answer = context.http.ask(Method::PUT, url, Some(&unplaceable(&id))).await;
        if !answer.is_ok_and(|answer| answer.ok()) {
            continue;
        }
        context.answered();
        context.record().once.insert(id.clone(), Wanted::Running(1));
        if context.mint.below(READ_BACK) == 0 {
            read_back(&context, &id, false).await;
        }
        if context.mint.below(STOPPED) == 0 {
            let url = format!("{}/v1/job/{id}", context.any_server());
            let stopped = context.http.ask(Method::DELETE, url, None).await;
            let stopped = stopped.is_ok_and(|answer| answer.ok());
            let wanted = if stopped { Wanted::Stopped } else { Wanted::Unknown };
            context.record().once.insert(id.clone(), wanted);
            if stopped {
                context.answered();
                read_back(&context, &id, true).await;
            }
        }
    }
}

/// Checks that a read shows an acknowledged write.
async fn read_back(context: &WorkerContext, id: &str, stopped: bool) {
    let address = context.any_server();
    let Ok(answer) = context.http.get(format!("{address}/v1/job/{id}")).await else { return };
    let shown = match answer.status {
        200 => answer.body["Stop"].as_bool() == Some(stopped),
        404 => false,
        _ => return,
    };
    context.answered();
    let mut record = context.record();
    record.read_back += 1;
    if !shown {
        record.missing.push(format!("{id} at {address}: {} {}", answer.status, answer.body["Stop"]));
    }
}

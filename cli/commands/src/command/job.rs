//! `job`: interact with jobs.

mod acknowledge;
mod action;
mod allocs;
mod deployments;
mod dispatch;
mod eval;
mod explain;
mod history;
mod init;
mod inspect;
mod logs;
mod periodic;
mod plan;
mod proceed;
mod promote;
mod restart;
mod revert;
mod run;
mod scale;
mod scaling_events;
mod start;
pub(super) mod status;
mod stop;
mod tag;
mod validate;
mod wait;

use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::http::ApiClient;
use api::jobs::JobStub;

pub(super) fn command() -> Command {
    let subcommands = vec![
        run::command(),
        status::command(),
        stop::command(),
        inspect::command(),
        plan::command(),
        validate::command(),
        init::command(),
        history::command(),
        revert::command(),
        dispatch::command(),
        eval::command(),
        scale::command(),
        scaling_events::command(),
        allocs::command(),
        deployments::command(),
        promote::command(),
        start::command(),
        explain::command(),
        wait::command(),
        restart::command(),
        acknowledge::command(),
        proceed::command(),
        action::command(),
        logs::command(),
        periodic::command(),
        tag::command(),
    ];
    Command::group("job", "Interact with jobs", subcommands).completes(Completion::Ids(&["jobs"]))
}

/// Finds the job with this prefix among the jobs of one kind.
async fn of_kind(
    client: &ApiClient,
    prefix: &str,
    kind: &str,
    is: fn(&JobStub) -> bool,
) -> Result<JobStub, Failure> {
    let none = || Failure::new(format!("No {kind} job(s) with prefix or ID {prefix:?} found"));
    let Some(mut jobs) = crate::find::jobs(client, prefix).await? else {
        // The servers refuse a job of another kind.
        return crate::find::unlisted_job(client, prefix).await;
    };
    jobs.retain(is);
    match jobs.len() {
        0 => Err(none()),
        1 => Ok(jobs.swap_remove(0)),
        _ if jobs[0].id == prefix => Ok(jobs.swap_remove(0)),
        _ => {
            let table = crate::find::first_rows(&crate::view::job::list(&jobs, false));
            Err(Failure::new(format!("Prefix {prefix:?} matched multiple {kind} jobs\n\n{table}")))
        }
    }
}

//! `alloc stop`: stop and reschedule a running allocation.

use crate::args::{General, Watch};
use crate::command::shared::{monitor_or_detach, now_ns};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use api::client::AllocStopResponse;
use model::JobType;
use serde_json::json;

flags! {
    #[derive(Debug)]
    struct AllocStop {
        general: General,
        watch: Watch,
        /// Ignore the shutdown_delay of the tasks
        no_shutdown_delay: bool,
        /// ID or prefix.
        allocation: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("stop", "Stop and reschedule a running allocation", run)
        .usage("[options] <allocation>")
        .note("Batch work runs again only as far as its reschedule block allows.")
        .example("5c5b03ab")
        .arity(Arity::one("<alloc-id>"))
}

async fn run(args: &AllocStop, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::alloc(&client, &args.allocation, args.watch.verbose, now_ns()).await?;
    let client = client.in_namespace(&stub.namespace);
    // Batch work then runs again only as its `reschedule` block allows.
    let flags = [
        ("no_shutdown_delay", args.no_shutdown_delay),
        ("reschedule", JobType::from(stub.job_type.as_str()) == JobType::Batch),
    ];
    let query: Vec<_> =
        flags.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| (name, "true")).collect();
    let path = format!("/v1/allocation/{}/stop", stub.id);
    let (answer, _) = client
        .put::<_, AllocStopResponse>(&path, &query, &json!({}))
        .await
        .map_err(|e| Failure::because("Error stopping allocation", &e))?;
    if args.watch.detach {
        console.line(&answer.eval_id);
        return Ok(0);
    }
    monitor_or_detach(&client, console, &answer.eval_id, "", args.watch, "").await
}

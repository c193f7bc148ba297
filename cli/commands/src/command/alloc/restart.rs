//! `alloc restart`: restart a running allocation.

use super::find_with_task;
use crate::args::{General, TaskSelector};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::client::AllocRestartRequest;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct AllocRestart {
        general: General,
        /// Restart all tasks, including finished ones
        all_tasks: bool,
        of: TaskSelector,
    }
}

pub(super) fn command() -> Command {
    Command::new("restart", "Restart a running allocation", run)
        .usage("[options] <allocation> [<task>]")
        .example("-task=server 5c5b03ab")
        .arity(Arity::between(1, 2, "This command takes one or two arguments: <alloc-id> <task-name>"))
}

async fn run(args: &AllocRestart, _console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let task = args.of.name();
    if args.all_tasks && !task.is_empty() {
        return Err(Failure::new("The -all-tasks option is not allowed when restarting a specific task."));
    }
    let (client, stub) = find_with_task(&client, &args.of, task).await?;
    let body = AllocRestartRequest { all_tasks: args.all_tasks, task_name: task.to_owned() };
    let path = format!("/v1/client/allocation/{}/restart", stub.id);
    client
        .put::<_, Value>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because("Failed to restart allocation:\n\n", &e))?;
    Ok(0)
}

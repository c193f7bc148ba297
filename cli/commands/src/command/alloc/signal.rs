//! `alloc signal`: signal a running allocation.

use super::find_with_task;
use crate::args::{General, TaskSelector};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::client::AllocSignalRequest;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct AllocSignal {
        general: General,
        /// The signal to send. Default SIGKILL. As in Nomad, an unknown name sends SIGINT
        s: Option<String> = value("signal"),
        of: TaskSelector,
    }
}

pub(super) fn command() -> Command {
    Command::new("signal", "Signal a running allocation", run)
        .usage("[options] <allocation> [<task>]")
        .example("-s=SIGHUP 5c5b03ab")
        .arity(Arity::between(1, 2, "This command takes up to two arguments: <alloc-id> <task>"))
}

async fn run(args: &AllocSignal, _console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let task = args.of.name();
    let (client, stub) = find_with_task(&client, &args.of, task).await?;
    let signal = args.s.as_deref().unwrap_or("SIGKILL").to_owned();
    let body = AllocSignalRequest { signal, task: task.to_owned() };
    let path = format!("/v1/client/allocation/{}/signal", stub.id);
    client
        .put::<_, Value>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because("Error signalling allocation", &e))?;
    Ok(0)
}

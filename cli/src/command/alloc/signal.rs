//! `alloc signal`: signal a running allocation.

use super::of;
use crate::args::{General, TaskOf};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::{Value, json};

#[derive(Debug, Args)]
struct AllocSignal {
    #[command(flatten)]
    general: General,
    /// The signal. Default SIGKILL
    #[arg(long, value_name = "signal")]
    s: Option<String>,
    #[command(flatten)]
    of: TaskOf,
}

pub(super) fn command() -> Command {
    Command::new("signal", "Signal a running allocation", run)
        .usage("[options] <allocation> <task>")
        .arity(Arity::between(1, 2, "This command takes up to two arguments: <alloc-id> <task>"))
}

async fn run(args: &AllocSignal, _console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let task = args.of.name();
    let (client, stub) = of(&client, &args.of, task).await?;
    let body = json!({ "Signal": args.s.as_deref().unwrap_or("SIGKILL"), "Task": task });
    let path = format!("/v1/client/allocation/{}/signal", stub.id);
    client
        .put::<_, Value>(&path, &[], &body)
        .await
        .map_err(|e| Failure::because("Error signalling allocation", &e))?;
    Ok(0)
}

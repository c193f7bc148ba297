//! `alloc hold` and `alloc release`: keep one member of a service stopped, and let it start again.

use std::time::Duration;

use api::allocations::Allocation;
use api::client::AllocStopResponse;
use api::evaluations::Evaluation;
use model::shell::drover;
use model::{ClientStatus, EvalStatus};
use serde_json::json;

use crate::args::{General, Watch};
use crate::command::shared::alloc_target::fetch_alloc;
use crate::command::shared::now_ns;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::ApiClient;
use crate::output::{self, visible};
use crate::{find, flags};

/// Polling interval for the end and the start of the tasks.
const PAUSE: Duration = Duration::from_millis(250);

flags! {
    #[derive(Debug)]
    struct AllocHold {
        general: General,
        watch: Watch,
        /// ID or prefix.
        allocation: String = argument(),
    }
}

pub(super) fn hold_command() -> Command {
    Command::new("hold", "Stop an allocation of a service, and start no replacement", hold)
        .usage("[options] <allocation>")
        .note("It returns when the tasks have ended, so that you can repair or copy their files. `alloc release` undoes it.")
        .example("5c5b03ab")
        .arity(Arity::one("<alloc-id>"))
}

pub(super) fn release_command() -> Command {
    Command::new("release", "Start the replacement of an allocation that is held", release)
        .usage("[options] <allocation>")
        .example("5c5b03ab")
        .arity(Arity::one("<alloc-id>"))
}

async fn hold(args: &AllocHold, console: Console) -> Result<u8, Failure> {
    let (client, id, eval_id) = ask(args, "hold", "Error holding allocation").await?;
    if args.watch.detach {
        console.line(&eval_id);
        return Ok(0);
    }
    let (client, shown) = (client.patient(true), output::id(&id, args.watch.verbose));
    console.line(format!("Waiting for the tasks of allocation {shown:?} to end"));
    let alloc = until(&client, &id, ClientStatus::terminal).await?;
    let (name, node) = (visible(&alloc.name), visible(&alloc.node_name));
    if alloc.client_status == ClientStatus::Lost {
        console.error(format!(
            "Warning: {node} does not respond, so its tasks may run until it reaches a server again."
        ));
    }
    console.line(format!(
        "{name} is held stopped on {node}. To start it again, run `{}`",
        drover("alloc release").namespace(&alloc.namespace).argument(shown)
    ));
    Ok(0)
}

async fn release(args: &AllocHold, console: Console) -> Result<u8, Failure> {
    let (client, id, eval_id) = ask(args, "release", "Error releasing allocation").await?;
    if args.watch.detach {
        console.line(&eval_id);
        return Ok(0);
    }
    // To follow the evaluation as other commands do would show the job's last deployment, which is long over.
    let client = client.patient(true);
    while is_pending(&client, &eval_id).await? {
        tokio::time::sleep(PAUSE).await;
    }
    let held = fetch_alloc(&client, &id).await?;
    let explain =
        format!("`{}` says why.", drover("job explain").namespace(&held.namespace).argument(&held.job_id));
    if held.next_allocation.is_empty() {
        console.error(format!("{} is released, and has no replacement yet. {explain}", visible(&held.name)));
        return Ok(2);
    }
    let shown = output::id(&held.next_allocation, args.watch.verbose);
    console.line(format!("Waiting for allocation {shown:?} to start"));
    let new = until(&client, &held.next_allocation, |status| status != ClientStatus::Pending).await?;
    if new.client_status != ClientStatus::Running {
        return Err(Failure::new(format!("The replacement is {}. {explain}", new.client_status.as_str())));
    }
    console.line(format!("{} runs on {}", visible(&new.name), visible(&new.node_name)));
    Ok(0)
}

async fn is_pending(client: &ApiClient, eval_id: &str) -> Result<bool, Failure> {
    let read = client.get_typed::<Evaluation>(&format!("/v1/evaluation/{eval_id}"), &[]).await;
    let (eval, _) = read.map_err(|error| Failure::because("Error reading evaluation", &error))?;
    Ok(eval.status == EvalStatus::Pending)
}

async fn until(client: &ApiClient, id: &str, holds: fn(ClientStatus) -> bool) -> Result<Allocation, Failure> {
    loop {
        let alloc = fetch_alloc(client, id).await?;
        if alloc.client_status.known().is_some_and(holds) {
            return Ok(alloc);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns a client for the allocation's namespace, its id, and that of the evaluation.
async fn ask(args: &AllocHold, verb: &str, on_error: &str) -> Result<(ApiClient, String, String), Failure> {
    let client = client(&args.general)?;
    let stub = find::alloc(&client, &args.allocation, args.watch.verbose, now_ns()).await?;
    let client = client.in_namespace(&stub.namespace);
    let written = client
        .put::<_, AllocStopResponse>(&format!("/v1/allocation/{}/{verb}", stub.id), &[], &json!({}))
        .await;
    let (answer, _) = written.map_err(|error| Failure::because(on_error, &error))?;
    Ok((client, stub.id, answer.eval_id))
}

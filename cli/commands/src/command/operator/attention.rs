//! `operator attention`: list all that needs attention, with an exit status for a monitor.

use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{flags, view};
use api::attention::AttentionList;
use serde_json::Value;

/// The exit status when something is listed.
const NEEDS_ATTENTION: u8 = 2;

/// A monitor needs a result even from a server that accepts the connection and then says nothing.
const PATIENCE: std::time::Duration = std::time::Duration::from_secs(30);

flags! {
    #[derive(Debug)]
    struct OperatorAttention {
        general: General,
        /// Display full identifiers, and what to do
        verbose: bool,
        /// Exit with 2 for a warning too
        fail_on_warnings: bool,
        /// Exit with 1 if nothing is listed, but the token may not read everything
        fail_if_incomplete: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("attention", "List the servers, nodes, volumes and jobs that need attention", run)
        .note("Without a namespace, the command covers all namespaces that the token may read.")
        .note("The exit status is 0 if nothing needs attention, 2 if something does, and 1 if the leader cannot be asked.")
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &OperatorAttention, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let failed = "Error listing what needs attention";
    let client = client(&args.general)?;
    let answer = tokio::time::timeout(PATIENCE, client.get::<Value>("/v1/operator/attention", &[])).await;
    let answer =
        answer.map_err(|_| Failure::new(format!("{failed}: no answer within {} s", PATIENCE.as_secs())))?;
    let (answer, _) = answer.map_err(|error| Failure::because(failed, &error))?;
    let list: AttentionList = decode(failed, &answer)?;
    match &raw {
        Some(raw) => drop(print_raw(console, raw, &answer)?),
        None => console.line(view::attention::list(&list, args.verbose)),
    }
    if !list.unchecked.is_empty() {
        console.error(format!("This token may not read all of these: {}", list.unchecked.join(", ")));
    }
    if !list.items.is_empty() || args.fail_on_warnings && !list.warnings.is_empty() {
        return Ok(NEEDS_ATTENTION);
    }
    Ok(u8::from(args.fail_if_incomplete && !list.unchecked.is_empty()))
}

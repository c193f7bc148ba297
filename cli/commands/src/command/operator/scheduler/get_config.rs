//! `operator scheduler get-config`: display the scheduler's configuration.

use super::SCHEDULER;
use crate::args::FormatArgs;
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::Whole;
use crate::view;
use api::operator::SchedulerAnswer;
use serde_json::json;

pub(super) fn command() -> Command {
    Command::new("get-config", "Display the scheduler's configuration", run)
        .example("-json")
        .arity(Arity::none())
}

async fn run(args: &FormatArgs, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error querying scheduler configuration";
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let (answer, _) = client
        .get::<Whole<SchedulerAnswer>>(SCHEDULER, &[])
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        // Nomad's CLI includes query metadata here but leaves some of it unset.
        let shown = json!({
            "KnownLeader": answer.known_leader, "LastContact": answer.last_contact, "LastIndex": 0,
            "NextToken": "", "RequestTime": 0, "SchedulerConfig": answer.as_sent("SchedulerConfig"),
        });
        return print_raw(console, raw, &shown);
    }
    console.line(view::operator::scheduler(&answer.scheduler_config));
    Ok(0)
}

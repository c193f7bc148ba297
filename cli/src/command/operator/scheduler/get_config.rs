//! `operator scheduler get-config`: display the scheduler's configuration.

use super::SCHEDULER;
use crate::args::Shown;
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::operator::SchedulerAnswer;
use serde_json::{Value, json};

pub(super) fn command() -> Command {
    Command::new("get-config", "Display the scheduler's configuration", run).arity(Arity::none())
}

async fn run(args: &Shown, console: Console) -> Result<u8, Failure> {
    let doing = "Error querying scheduler configuration";
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let (answer, _) = client.get::<Value>(SCHEDULER, &[]).await.map_err(|e| Failure::because(doing, &e))?;
    if let Some(raw) = &raw {
        // The original's clients add what its headers would say, and forget to fill it.
        let shown = json!({
            "KnownLeader": answer["KnownLeader"], "LastContact": answer["LastContact"], "LastIndex": 0,
            "NextToken": "", "RequestTime": 0, "SchedulerConfig": answer["SchedulerConfig"],
        });
        return print_raw(console, raw, &shown);
    }
    let answer: SchedulerAnswer = decode(doing, &answer)?;
    console.line(view::operator::scheduler(&answer.scheduler_config));
    Ok(0)
}

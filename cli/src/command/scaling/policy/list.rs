//! `scaling policy list`: display all scaling policies.

use super::PATH;
use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::job_actions::ScalingPolicyStub;
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct PolicyList {
    #[command(flatten)]
    general: General,
    #[command(flatten)]
    format: Format,
    /// List only policies of this job
    #[arg(long, value_name = "job")]
    job: Option<String>,
    /// List only policies of this type
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,
    /// Display full information
    #[arg(long)]
    verbose: bool,
}

pub(super) fn command() -> Command {
    Command::new("list", "Display all scaling policies", run).example("-job=web").arity(Arity::none())
}

async fn run(args: &PolicyList, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error listing scaling policies";
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let mut query = Vec::new();
    for (name, value) in [("job", &args.job), ("type", &args.kind)] {
        query.extend(value.as_deref().filter(|value| !value.is_empty()).map(|value| (name, value)));
    }
    let (answer, _) =
        client.get::<Value>(PATH, &query).await.map_err(|e| Failure::because(error_prefix, &e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &answer);
    }
    let all: Vec<ScalingPolicyStub> = decode(error_prefix, &answer)?;
    if all.is_empty() {
        console.line("No policies found");
    } else {
        console.line(view::scaling::list(&all, args.verbose));
    }
    Ok(0)
}

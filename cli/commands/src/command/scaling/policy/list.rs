//! `scaling policy list`: display all scaling policies.

use super::PATH;
use crate::args::{Format, General};
use crate::command::shared::{decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::job_actions::ScalingPolicyStub;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct PolicyList {
        general: General,
        format: Format,
        /// List only policies of this job
        job: Option<String> = value("job"),
        /// List only policies of this type
        kind: Option<String> = named("type").value("type"),
        /// Display full information
        verbose: bool,
    }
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

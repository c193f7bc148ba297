//! `operator utilization`: generate a utilization report.

use crate::args::GeneralArgs;
use crate::command::shared::{Raw, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::{Value, json};

pub(super) fn command() -> Command {
    Command::new("utilization", "Generate a utilization report", run)
        .note("Drover makes no such reports, so this command reports an error.")
        .arity(Arity::none())
}

async fn run(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let (answer, _) = client(&args.general)?
        .put::<_, Value>("/v1/operator/utilization", &[], &json!({}))
        .await
        .map_err(|e| Failure::because("Error generating bundle", &e))?;
    print_raw(console, &Raw::Json, &answer)
}

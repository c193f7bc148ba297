//! `sentinel list`: list policies.

use crate::args::GeneralArgs;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::output;
use api::sentinel::PolicyStub;

pub(super) fn command() -> Command {
    Command::new("list", "List policies", run).arity(Arity::none())
}

async fn run(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let listed = client(&args.general)?.get_typed::<Vec<PolicyStub>>("/v1/sentinel/policies", &[]).await;
    let (policies, _) = listed.map_err(|e| Failure::because("Error listing Sentinel policies", &e))?;
    let mut rows = vec![["Name", "Scope", "Enforcement Level", "Description"]];
    rows.extend(
        policies.iter().map(|one| [&*one.name, &one.scope, &one.enforcement_level, &one.description]),
    );
    console.line(if policies.is_empty() { "No policies found".to_owned() } else { output::list(&rows) });
    Ok(0)
}

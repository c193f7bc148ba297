//! `sentinel read`: display a policy.

use crate::args::General;
use crate::command::shared::passthrough::path_to;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::output;
use api::sentinel::Policy;

flags! {
    #[derive(Debug)]
    struct SentinelRead {
        general: General,
        /// Display the text of the policy only
        raw: bool,
        name: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("read", "Display a policy", run)
        .usage("[options] <name>")
        .example("limits")
        .arity(Arity::exactly(1, "This command takes exactly one argument: <policy>"))
}

async fn run(args: &SentinelRead, console: Console) -> Result<u8, Failure> {
    let found = client(&args.general)?.get_typed::<Policy>(&path_to(super::PATH, &args.name), &[]).await;
    let (policy, _) = found.map_err(|e| Failure::because("Error querying Sentinel policy", &e))?;
    if args.raw {
        // The output is meant for a file, so it is the stored text without changes.
        console.write(policy.policy.as_bytes());
        if !policy.policy.ends_with('\n') {
            console.raw_line("");
        }
        return Ok(0);
    }
    console.line(output::key_values(&[
        ("Name", policy.name),
        ("Scope", policy.scope),
        ("Enforcement Level", policy.enforcement_level),
        ("Description", policy.description),
    ]));
    console.line(format!("Policy:\n{}", policy.policy.trim_end()));
    Ok(0)
}

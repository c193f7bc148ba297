//! `sentinel apply`: create or update a policy.

use crate::args::General;
use crate::command::shared::passthrough::{Method, path_to, send_plain};
use crate::command::shared::spec;
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::json;

#[derive(Debug, Args)]
struct SentinelApply {
    #[command(flatten)]
    general: General,
    /// Description of the policy
    #[arg(long, value_name = "text")]
    description: Option<String>,
    /// Scope in which the policy is enforced
    #[arg(long, value_name = "scope")]
    scope: Option<String>,
    /// advisory, soft-mandatory or hard-mandatory. Default advisory
    #[arg(long, value_name = "level")]
    level: Option<String>,
    #[arg(hide = true)]
    name: String,
    /// Path of the file; `-` is standard input.
    #[arg(hide = true)]
    file: String,
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a policy", run)
        .usage("[options] <name> <file>")
        .note("Drover has no Sentinel policies, so this command reports an error.")
        .example("-scope=submit-job limits limits.sentinel")
        .arity(Arity::exactly(2, "This command takes exactly two arguments: <policy name> <policy file>"))
}

async fn run(args: &SentinelApply, _console: Console) -> Result<u8, Failure> {
    let Some(scope) = args.scope.as_deref().filter(|scope| !scope.is_empty()) else {
        return Err(Failure::new("-scope flag is required"));
    };
    let policy = spec::text(&args.file).map_err(|why| Failure::new(format!("Failed to read file: {why}")))?;
    let level = args.level.as_deref().filter(|level| !level.is_empty()).unwrap_or("advisory");
    let body = json!({
        "Name": args.name, "Description": args.description.as_deref().unwrap_or_default(), "Scope": scope,
        "EnforcementLevel": level, "Policy": policy,
    });
    let path = path_to("/v1/sentinel/policy", &args.name);
    send_plain(&args.general, Method::Put(body), &path, "Error writing Sentinel policy").await
}

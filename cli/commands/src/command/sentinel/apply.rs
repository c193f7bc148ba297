//! `sentinel apply`: create or update a policy.

use crate::args::General;
use crate::command::shared::passthrough::path_to;
use crate::command::shared::spec;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Completion};
use crate::flags;
use crate::output;
use api::sentinel::{DryRun, Policy, Violation};
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct SentinelApply {
        general: General,
        /// Description of the policy
        description: Option<String> = value("text"),
        /// submit-job, submit-host-volume or submit-csi-volume. Required
        scope: Option<String> = value("scope"),
        /// advisory, soft-mandatory or hard-mandatory. Default advisory
        level: Option<String> = value("level"),
        /// List the running jobs, or the volumes, that would fail the policy, and write nothing
        dry_run: bool,
        name: String = argument(),
        /// Path of the file; `-` is standard input.
        file: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("apply", "Create or update a policy", run)
        .completes(Completion::Files)
        .usage("[options] <name> <file>")
        .example("-scope=submit-job limits limits.sentinel")
        .arity(Arity::exactly(2, "This command takes exactly two arguments: <policy name> <policy file>"))
}

async fn run(args: &SentinelApply, console: Console) -> Result<u8, Failure> {
    let Some(scope) = args.scope.clone().filter(|scope| !scope.is_empty()) else {
        return Err(Failure::new("-scope flag is required"));
    };
    let policy = Policy {
        name: args.name.clone(),
        description: args.description.clone().unwrap_or_default(),
        scope,
        enforcement_level: args.level.clone().filter(|level| !level.is_empty()).unwrap_or("advisory".into()),
        policy: spec::text(&args.file).map_err(|why| Failure::new(format!("Failed to read file: {why}")))?,
        ..Policy::default()
    };
    let (client, path) = (client(&args.general)?, path_to(super::PATH, &args.name));
    if args.dry_run {
        let tried = client.put(&format!("{path}/dry-run"), &[], &policy).await;
        let (tried, _) = tried.map_err(|e| Failure::because("Error trying Sentinel policy", &e))?;
        console.line(dry_run_report(&policy, &tried));
        return Ok(0);
    }
    let written = client.put::<_, Value>(&path, &[], &policy).await;
    written.map_err(|e| Failure::because("Error writing Sentinel policy", &e))?;
    console.line(format!("Successfully wrote {:?} Sentinel policy!", args.name));
    Ok(0)
}

/// The reasons come first, so that the list and the count are what stays on the screen.
fn dry_run_report(policy: &Policy, tried: &DryRun) -> String {
    let noun = if policy.scope == "submit-job" { "job" } else { "volume" };
    let reason = |one: &Violation| {
        format!("==> {noun} {:?} in namespace {:?}\n{}", one.id, one.namespace, one.message)
    };
    let mut parts: Vec<String> = tried.failed.iter().map(reason).collect();
    if !tried.failed.is_empty() {
        let mut rows = vec![["ID", "Namespace"]];
        rows.extend(tried.failed.iter().map(|one| [&*one.id, &one.namespace]));
        parts.push(output::list(&rows));
    }
    let (failed, checked, name) = (tried.failed.len(), tried.checked, &policy.name);
    let plural = if checked == 1 { "" } else { "s" };
    parts.push(format!(
        "{failed} of {checked} {noun}{plural} would fail {name:?}. The policy was not written."
    ));
    if tried.unchecked > 0 {
        let count = tried.unchecked;
        parts.push(format!(
            "{count} more went unchecked: your token cannot read them, or the dry run reached its limit."
        ));
    }
    parts.join("\n\n")
}

//! `job stop`: stop running jobs.

use crate::args::General;
use crate::command::print_failure;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{find, monitor};
use api::jobs::DeregisterResponse;

flags! {
    #[derive(Debug)]
    struct JobStop {
        general: General,
        /// Return immediately instead of monitoring the evaluation
        detach: bool,
        /// Priority of the evaluation, 1 to 100. Default: the job's priority
        eval_priority: Option<i32> = value("priority"),
        /// Stop a multiregion job in all its regions
        global: bool,
        /// Ignore the shutdown_delay of the tasks
        no_shutdown_delay: bool,
        /// Remove the job immediately instead of leaving it to garbage collection
        purge: bool,
        /// Do not ask for confirmation
        yes: bool,
        /// Display full identifiers
        verbose: bool,
        /// IDs or prefixes.
        jobs: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("stop", "Stop running jobs", run)
        .usage("[options] <job>...")
        .example("-purge web")
        .arity(Arity::at_least(1, "This command takes at least one argument: <job>"))
        .alias("stop")
}

async fn run(args: &JobStop, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    if args.jobs.iter().any(String::is_empty) {
        return Err(Failure::new("The name of a job is empty, and every job begins with that."));
    }
    // Such a word is more likely an option that the user relies on, so no job is stopped without it.
    for word in args.jobs.iter().filter(|word| word.starts_with('-')) {
        find::job(&client, word).await?;
    }
    let mut worst = 0;
    for prefix in &args.jobs {
        // A failure for one job does not prevent stopping the others.
        let status = match one(&client, console, args, prefix).await {
            Ok(status) => status,
            Err(failure) => {
                print_failure(console, &failure);
                failure.exit
            }
        };
        worst = worst.max(status);
    }
    Ok(worst)
}

async fn one(client: &ApiClient, console: Console, args: &JobStop, prefix: &str) -> Result<u8, Failure> {
    let stub = find::job(client, prefix).await?;
    // Confirm a prefix match, so that the wrong job is not stopped by accident.
    let question = format!("Are you sure you want to stop job {:?}?", stub.id);
    if stub.id != prefix && !args.yes && !console.confirm(&question, "Cancelling job stop")? {
        return Ok(0);
    }
    let question =
        format!("Are you sure you want to stop multi-region job {:?} in a single region?", stub.id);
    if stub.multiregion.is_some()
        && !args.global
        && !args.yes
        && !console.confirm(&question, "Cancelling job stop")?
    {
        return Ok(0);
    }
    let client = client.in_namespace(&stub.namespace);
    let priority = args.eval_priority.unwrap_or(0).to_string();
    let mut query = vec![("purge", flag(args.purge)), ("global", flag(args.global))];
    if args.eval_priority.is_some() {
        query.push(("eval_priority", &priority));
    }
    if args.no_shutdown_delay {
        query.push(("no_shutdown_delay", "true"));
    }
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let error_prefix = format!("Error deregistering job with id {} err", crate::output::visible(&stub.id));
    let (answer, _) = client
        .delete::<DeregisterResponse>(&path, &query)
        .await
        .map_err(|e| Failure::because(&error_prefix, &e))?;
    if answer.eval_id.is_empty() {
        return Ok(0);
    }
    if args.detach {
        console.line(&answer.eval_id);
        return Ok(0);
    }
    monitor::evaluation(&client, console, &answer.eval_id, args.verbose).await
}

fn flag(on: bool) -> &'static str {
    if on { "true" } else { "false" }
}

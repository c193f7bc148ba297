//! `job stop`: stop running jobs.

mod children;
mod writers;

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
        /// Also stop the runs that a periodic or parameterized job has launched or queued
        children: bool,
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
        .note("If a job has volumes, the command returns only when its tasks have ended, unless you give -detach.")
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
    if args.children && children::are_orphans(client, prefix).await {
        return children::stop(client, console, prefix, &query(args)).await.map(|()| 0);
    }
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
    let query = query(args);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let error_prefix = format!("Error deregistering job with id {} err", crate::output::visible(&stub.id));
    let waits = !args.detach && writers::has_volumes(&client, &path).await;
    let (answer, _) = client
        .delete::<DeregisterResponse>(&path, &borrowed(&query))
        .await
        .map_err(|e| Failure::because(&error_prefix, &e))?;
    if args.children {
        children::stop(&client, console, &stub.id, &query).await?;
    } else if stub.periodic || stub.parameterized_job {
        children::tell_what_goes_on(&client, console, &stub).await;
    }
    if answer.eval_id.is_empty() {
        return Ok(0);
    }
    if args.detach {
        console.line(&answer.eval_id);
        return Ok(0);
    }
    let status = monitor::evaluation(&client, console, &answer.eval_id, args.verbose).await?;
    if waits {
        writers::until_ended(&client, console, &path).await?;
    }
    Ok(status)
}

fn query(args: &JobStop) -> Vec<(&'static str, String)> {
    let mut query = vec![("purge", args.purge.to_string()), ("global", args.global.to_string())];
    query.extend(args.eval_priority.map(|priority| ("eval_priority", priority.to_string())));
    query.extend(args.no_shutdown_delay.then(|| ("no_shutdown_delay", "true".to_owned())));
    query
}

fn borrowed<'a>(query: &'a [(&'static str, String)]) -> Vec<(&'static str, &'a str)> {
    query.iter().map(|(name, value)| (*name, value.as_str())).collect()
}

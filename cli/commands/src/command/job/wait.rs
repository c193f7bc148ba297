//! `job wait`: wait until all desired allocations of a job's present version are running or complete, or the job fails.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{find, view};
use api::explain::{GroupExplanation, JobExplanation};
use std::time::Duration;

/// Polling interval.
const PAUSE: Duration = Duration::from_millis(500);

flags! {
    #[derive(Debug)]
    struct JobWait {
        general: General,
        /// Display full information
        verbose: bool,
        /// Fail after this time, such as 2m, or after this many seconds. Default: no timeout
        timeout: Option<Duration> = value("duration"),
        /// ID or prefix.
        job: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("wait", "Wait until all desired allocations of a job are running or complete", run)
        .usage("[options] <job>")
        .note(
            "The exit status is 0 once they are. It is 1 if the job will not get there, its update fails, or \
             the timeout passes.",
        )
        .example("-timeout=2m web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobWait, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let work = until_reached(&client, console, &stub.id, args.verbose);
    match args.timeout {
        None => work.await?,
        Some(limit) => tokio::time::timeout(limit, work).await.map_err(|_| {
            Failure::new(format!(
                "Job {:?} did not reach its desired allocations within {} s; try: drover job explain {}",
                stub.id,
                limit.as_secs_f64(),
                crate::output::visible(&stub.id)
            ))
        })??,
    }
    console.line(format!("Job {:?} has reached its desired allocations", stub.id));
    Ok(0)
}

/// Polls until the job has its allocations. Fails when it will not get them, or when an update fails meanwhile.
async fn until_reached(client: &ApiClient, console: Console, id: &str, verbose: bool) -> Result<(), Failure> {
    let path = format!("/v1/job/{}/explain", path_segment(id));
    let mut first_version = None;
    loop {
        let (job, _) = client
            .get_typed::<JobExplanation>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error querying job", &e))?;
        let first_version = *first_version.get_or_insert(job.version);
        // The version that `auto_revert` brings back may well run, but it is not the one that the caller waits for.
        let failed = job.failed_deployment.as_ref().filter(|failed| failed.job_version >= first_version);
        let failed = failed.map(|failed| view::explain::failed_deployment(failed, verbose));
        if failed.is_none() && job.groups.iter().all(is_reached) {
            return Ok(());
        }
        if let Some(why) = failed.or(Some(job.halted).filter(|why| !why.is_empty())) {
            return Err(Failure::new(format!("Job {id:?} will not reach its desired allocations. {why}")));
        }
        if verbose {
            job.waits.iter().for_each(|wait| console.line(crate::output::visible(wait)));
            for group in &job.groups {
                console.line(format!("Task Group {:?}: {}", group.name, group.summary));
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn is_reached(group: &GroupExplanation) -> bool {
    // An older server does not count the ready ones.
    group.ready.unwrap_or(group.alive + group.done) >= group.wanted
}

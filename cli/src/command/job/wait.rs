//! `job wait`: wait until all desired allocations of a job are running or complete.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::http::path_segment;
use api::explain::JobExplanation;
use api::jobs::JobSummary;
use clap::Args;
use std::time::Duration;

/// Polling interval.
const PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
struct JobWait {
    #[command(flatten)]
    general: General,
    /// Display full information
    #[arg(long)]
    verbose: bool,
    /// Fail after this many seconds. Default: no timeout
    #[arg(long, value_name = "seconds")]
    timeout: Option<u64>,
    /// ID or prefix.
    #[arg(hide = true)]
    job: String,
}

pub(super) fn command() -> Command {
    Command::new("wait", "Wait until all desired allocations of a job are running or complete", run)
        .usage("[options] <job>")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobWait, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace);
    let path = format!("/v1/job/{}", path_segment(&stub.id));
    let work = async {
        loop {
            let failed = |e: &_| Failure::because("Error querying job", e);
            let (job, _) = client
                .get_typed::<JobExplanation>(&format!("{path}/explain"), &[])
                .await
                .map_err(|e| failed(&e))?;
            let (summary, _) = client
                .get_typed::<JobSummary>(&format!("{path}/summary"), &[])
                .await
                .map_err(|e| failed(&e))?;
            let has =
                |name: &str| summary.summary.get(name).map_or(0, |group| group.running + group.complete);
            if job.groups.iter().all(|group| has(&group.name) >= group.wanted) {
                return Ok::<_, Failure>(());
            }
            if args.verbose {
                for group in &job.groups {
                    console.line(format!("Task Group {:?}: {}", group.name, group.summary));
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    match args.timeout {
        None => work.await?,
        Some(seconds) => tokio::time::timeout(Duration::from_secs(seconds), work).await.map_err(|_| {
            Failure::new(format!(
                "Job {:?} did not reach its desired allocations within {seconds} s; try: drover job explain {0}",
                stub.id
            ))
        })??,
    }
    console.line(format!("Job {:?} has reached its desired allocations", stub.id));
    Ok(0)
}

//! `job wait`: wait until a job is as it was asked for, or will not get there. The servers decide which.

mod suspects;
mod templates;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::output::visible;
use crate::{find, view};
use api::explain::{JobExplanation, Outlook};
use api::job::Job;
use model::job::ChangeMode;
use model::shell::drover;
use std::time::Duration;
use suspects::Suspects;

/// Polling interval.
const PAUSE: Duration = Duration::from_millis(500);
/// How long nodes get to hear of a changed variable and to ask for their turns.
const TEMPLATE_DELAY: Duration = Duration::from_secs(2);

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
            "The exit status is 0 once they are and pass their checks, and no deployment, dependency, queue, move or rolling restart is left. \
             It is 1 if one of those has stopped, the job will not get there, or the timeout passes.",
        )
        .example("-timeout=2m web")
        .arity(Arity::one("<job>"))
}

async fn run(args: &JobWait, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stub = find::job(&client, &args.job).await?;
    let client = client.in_namespace(&stub.namespace).patient(true);
    let mut waits = vec!["The servers have not answered yet.".to_owned()];
    let work = async {
        let delay = template_delay(&client, &stub.id).await;
        tokio::time::sleep(delay.unwrap_or_default().min(args.timeout.unwrap_or(Duration::MAX) / 2)).await;
        let nodes = delay.map(|_| templates::Nodes::default());
        until_reached(&client, console, &stub.id, args.verbose, nodes, &mut waits).await
    };
    let limit = args.timeout.unwrap_or(Duration::MAX);
    let ended = tokio::time::timeout(limit, work).await;
    ended.map_err(|_| {
        let first = format!(
            "Job {:?} did not reach its desired allocations within {} s; try: {}",
            stub.id,
            limit.as_secs_f64(),
            drover("job explain").namespace(&stub.namespace).argument(&stub.id)
        );
        Failure::new([vec![first], waits].concat().join("\n"))
    })??;
    console.line(format!("Job {:?} has reached its desired allocations", stub.id));
    Ok(0)
}

/// The servers know of a round of restarts only when a node has rendered the change, which a script may just have made.
/// That change may not even have reached the node yet. `None` for a job without rolling templates.
async fn template_delay(client: &ApiClient, id: &str) -> Option<Duration> {
    let (job, _) = client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(id)), &[]).await.ok()?;
    let tasks = job.task_groups.iter().flatten().flat_map(|group| group.tasks.iter().flatten());
    let rolling = tasks
        .flat_map(|task| task.templates.iter())
        .filter(|template| template.change_mode == Some(ChangeMode::Rolling));
    let quiet_ns = rolling
        .map(|template| template.wait.as_ref().and_then(|wait| wait.min).unwrap_or_default().0)
        .max()?;
    Some(TEMPLATE_DELAY + Duration::from_nanos(quiet_ns.unsigned_abs()))
}

/// Polls until the job has settled. Fails when it will not, or when an update fails meanwhile. `waits` keeps what the
/// job waited for at the last look. `nodes` are asked before it counts as settled.
async fn until_reached(
    client: &ApiClient,
    console: Console,
    id: &str,
    verbose: bool,
    mut nodes: Option<templates::Nodes>,
    waits: &mut Vec<String>,
) -> Result<(), Failure> {
    let path = format!("/v1/job/{}/explain", path_segment(id));
    let (mut first_version, mut suspects) = (None, None);
    loop {
        let (job, _) = client
            .get_typed::<JobExplanation>(&path, &[])
            .await
            .map_err(|e| Failure::because("Error querying job", &e))?;
        let first_version = *first_version.get_or_insert(job.version);
        let suspects = suspects.get_or_insert_with(|| Suspects::of(&job));
        // The version that `auto_revert` brings back may well run, but it is not the one that the caller waits for.
        let failed = job.failed_deployment.as_ref().filter(|failed| failed.job_version >= first_version);
        let failed = failed.map(|failed| view::explain::failed_deployment(failed, verbose));
        if failed.is_none() && job.settled == Some(true) {
            let Some(asked) = &mut nodes else { return Ok(()) };
            asked.ask(client, id, waits).await?;
            // A round may have begun meanwhile, so the servers have the last word.
            if waits.is_empty() {
                nodes = None;
            } else {
                tokio::time::sleep(PAUSE).await;
            }
            continue;
        }
        let may_recover = suspects.may_recover(client, &job).await?;
        if let Some(why) = failed.as_ref().or(Some(&job.halted).filter(|why| !why.is_empty() && !may_recover))
        {
            return Err(Failure::new(format!("Job {id:?} will not reach its desired allocations. {why}")));
        }
        let before = std::mem::take(waits);
        for notice in job.notices.iter().filter(|notice| notice.outlook != Outlook::Note) {
            let text = visible(&notice.text).into_owned();
            // Only a stop that the newest data may have ended gets here, and the failure names it if it lasts.
            let may_be_over = notice.text == job.halted;
            if matches!(notice.outlook, Outlook::Attention | Outlook::Stopped)
                && !may_be_over
                && !verbose
                && !before.contains(&text)
            {
                console.error(&text);
            }
            waits.push(text);
        }
        if verbose {
            job.waits.iter().for_each(|wait| console.line(visible(wait)));
            for group in &job.groups {
                console.line(format!("Task Group {:?}: {}", group.name, group.summary));
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}

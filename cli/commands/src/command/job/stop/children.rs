//! The runs of a periodic or parameterized job, which go on when their parent is stopped.

use api::jobs::{DeregisterResponse, JobStub};
use futures::{StreamExt, TryStreamExt, stream};
use model::JobStatus;
use model::shell::drover;

use crate::console::{Console, Failure};
use crate::find;
use crate::http::{ApiClient, path_segment};
use crate::output::visible;

/// How many stops are under way at once.
const AT_ONCE: usize = 16;

/// All that descends from the job. A dispatched job may be periodic, and have runs of its own.
async fn descendants(client: &ApiClient, parent: &str) -> Result<Vec<JobStub>, Failure> {
    let listed = find::jobs(client, &format!("{parent}/")).await?;
    let mut jobs = listed
        .ok_or_else(|| Failure::new(format!("Finding the children of job {parent:?} needs list-jobs.")))?;
    let of_dispatched = format!("{parent}/dispatch-");
    jobs.retain(|job| job.parent_id == parent || job.parent_id.starts_with(&of_dispatched));
    Ok(jobs)
}

fn goes_on(job: &JobStub) -> bool {
    !job.stop && job.status != JobStatus::Dead
}

/// True if a job of exactly this ID was purged, and has left children.
pub(super) async fn are_orphans(client: &ApiClient, parent: &str) -> bool {
    let Ok(Some(jobs)) = find::jobs(client, parent).await else { return false };
    client.connection().namespace != "*"
        && jobs.iter().all(|job| job.id != parent)
        && jobs.iter().any(|job| job.parent_id == parent)
}

/// The parent is stopped already, so a failure to list its children is only a warning.
pub(super) async fn tell_what_goes_on(client: &ApiClient, console: Console, parent: &JobStub) {
    let what = match descendants(client, &parent.id).await {
        Ok(children) => {
            let (queued, begun): (Vec<_>, Vec<_>) = children
                .iter()
                .filter(|child| goes_on(child))
                .partition(|child| child.queue_position.is_some());
            if queued.len() + begun.len() == 0 {
                return;
            }
            format!("its children go on: {} under way, and {} in the queue", begun.len(), queued.len())
        }
        Err(_) => "any children that it has go on".to_owned(),
    };
    let id = visible(&parent.id);
    let stop = drover("job stop").namespace(&parent.namespace).with("-children").argument(&parent.id);
    console.error(format!("Job \"{id}\" launches nothing more, but {what}. To end them too, run `{stop}`"));
}

/// With `purge` in the query, it also removes the children that have ended.
pub(super) async fn stop(
    client: &ApiClient,
    console: Console,
    parent: &str,
    query: &[(&'static str, String)],
) -> Result<(), Failure> {
    let query = &super::borrowed(query);
    let purges = query.contains(&("purge", "true"));
    let mut children = descendants(client, parent).await?;
    children.retain(|child| purges || goes_on(child));
    // The end of a run lets the next in the queue begin, so the queue goes first.
    let (queued, others): (Vec<_>, Vec<_>) =
        children.iter().partition(|child| child.queue_position.is_some() || child.periodic);
    for batch in [queued, others] {
        let stop_one = |child: &JobStub| {
            let (path, context) = (
                format!("/v1/job/{}", path_segment(&child.id)),
                format!("Error stopping child {:?}", child.id),
            );
            async move {
                client
                    .delete::<DeregisterResponse>(&path, query)
                    .await
                    .map(drop)
                    .map_err(|error| Failure::because(&context, &error))
            }
        };
        let stops = Vec::from_iter(batch.into_iter().map(stop_one));
        stream::iter(stops).buffer_unordered(AT_ONCE).try_collect::<()>().await?;
    }
    let done = if purges { "purged" } else { "stopped" };
    console.line(format!("Children of job \"{}\" {done}: {}", visible(parent), children.len()));
    Ok(())
}

//! The hints that depend on what the cluster has. Each is left out if the token may not ask.

use std::collections::BTreeSet;

use api::footprint::{self, Footprint};
use api::jobs::JobStub;
use futures::StreamExt;
use model::Job;
use model::shell::drover;
use serde_json::Value;
use sorting::Inserted;

use super::has;
use crate::http::{ApiClient, path_segment};

pub(super) const UNRESOLVED: &str =
    "bad address ' | could not translate host name | Name or service not known | getaddrinfo";
/// The jobs among which a service is sought.
const JOBS_MAX: usize = 100;
const READS_AT_ONCE: usize = 8;

/// Says what has become of the service whose name a task could not resolve. `None` if no job has one of that name.
pub(super) async fn of_name(client: &ApiClient, text: &str) -> Option<String> {
    let lines = text.lines().filter(|line| has(line, UNRESOLVED));
    let words: BTreeSet<String> =
        lines.flat_map(footprint::words).map(|(_, word, _)| word.to_ascii_lowercase()).inserted();
    words.first()?;
    let limit = JOBS_MAX.to_string();
    let (stubs, _) = client.get_typed::<Vec<JobStub>>("/v1/jobs", &[("per_page", &limit)]).await.ok()?;
    let reads = Vec::from_iter(
        stubs.iter().filter(|stub| stub.parent_id.is_empty()).map(|stub| read(client, &stub.id)),
    );
    let jobs: Vec<_> = futures::stream::iter(reads).buffered(READS_AT_ONCE).collect().await;
    let (id, name) = jobs.iter().flatten().find_map(|job| {
        Some((&job.id, Footprint::of(job).services.into_keys().find(|name| words.contains(name))?))
    })?;
    let (instances, _) =
        client.get::<Value>(&format!("/v1/job/{}/services", path_segment(id)), &[]).await.ok()?;
    let is_named = |instance: &Value| {
        instance["ServiceName"].as_str().is_some_and(|own| own.eq_ignore_ascii_case(&name))
    };
    Some(if instances.as_array().into_iter().flatten().any(is_named) {
        format!(
            "the service {name:?} of the job {id} has an instance now. If the name still fails, this task has no short names: \
             they need discovery {{ short_names = true }} on its node, and a container or network {{ mode = \"bridge\" }}."
        )
    } else {
        let explain = drover("job explain").namespace(&client.connection().namespace).argument(id);
        format!("the service {name:?} of the job {id} has no instance. `{explain}` says why.")
    })
}

/// Says how to open a host volume whose path a task was denied.
pub(super) async fn of_denied_volume(client: &ApiClient, job_id: &str, text: &str) -> Option<String> {
    let denied = Vec::from_iter(text.lines().filter(|line| line.contains("ermission denied")));
    denied.first()?;
    let job = read(client, job_id).await?;
    let is_denied = |path: &&str| denied.iter().any(|line| line.contains(path));
    let (words, _) =
        Footprint::of(&job).data.into_iter().find(|(_, used)| used.mounts.iter().any(is_denied))?;
    Some(format!(
        "the task's user may not write to {words}. Give its directory to that user with chown on the node, or make the \
         volume with parameters {{ uid = \"NUMBER\" }}."
    ))
}

async fn read(client: &ApiClient, id: &str) -> Option<Job> {
    let (job, _) =
        client.get_typed::<api::job::Job>(&format!("/v1/job/{}", path_segment(id)), &[]).await.ok()?;
    job.into_model().ok()
}

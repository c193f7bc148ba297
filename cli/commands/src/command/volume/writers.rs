//! Finds the jobs whose data a volume has, also those that are stopped.

use api::footprint::Footprint;
use api::job::Job;
use api::jobs::JobStub;
use futures::{StreamExt, TryStreamExt};
use model::job::VolumeRequest;
use model::job::data::Store;

use crate::http::{ApiClient, HttpError, path_segment};

/// How many jobs are read at once.
const AT_ONCE: usize = 16;

#[derive(Clone, Copy)]
pub(super) enum Volume<'a> {
    Host { name: &'a str },
    Csi { id: &'a str },
}

/// The ids of the jobs in the client's namespace whose present version writes to the volume.
pub(super) async fn of(client: &ApiClient, volume: Volume<'_>) -> Result<Vec<String>, HttpError> {
    let (stubs, _) = client.get_typed::<Vec<JobStub>>("/v1/jobs", &[]).await?;
    // A child has the volumes of its parent.
    let ids = stubs.into_iter().filter(|stub| stub.parent_id.is_empty()).map(|stub| stub.id);
    let reads = ids.map(async |id| {
        let (job, _) = client.get_typed::<Job>(&format!("/v1/job/{}", path_segment(&id)), &[]).await?;
        Ok(job.into_model().is_ok_and(|job| writes(&job, volume)).then_some(id))
    });
    let found: Result<Vec<Option<String>>, HttpError> =
        futures::stream::iter(reads).buffered(AT_ONCE).try_collect().await;
    Ok(found?.into_iter().flatten().collect())
}

fn writes(job: &model::Job, volume: Volume<'_>) -> bool {
    // A lower count leaves the volumes of the higher indexes, with their data.
    let asks_for =
        |request: &VolumeRequest, name| request.source_of(model::alloc::index_in(name).unwrap_or(0)) == name;
    Footprint::of(job).data.values().any(|used| match (&used.data.store, volume) {
        (Store::HostVolume { request, .. }, Volume::Host { name }) => asks_for(request, name),
        (Store::CsiVolume { request, .. }, Volume::Csi { id }) => asks_for(request, id),
        _ => false,
    })
}

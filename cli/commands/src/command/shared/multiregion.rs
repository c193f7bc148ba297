//! What commands need to know about the regions of a multiregion job.

use api::deployments::Deployment;
use api::job::Job;
use serde_json::Value;

use crate::http::{ApiClient, HttpError, path_segment};
use crate::view::deployment::InRegion;

/// The regions that a registration of this job goes to; none for a job of one region.
pub(crate) fn regions(job: &Value) -> Vec<String> {
    let job = api::json::from_value::<Job>(job).ok().filter(|job| !job.was_read_back());
    job.and_then(|job| job.multiregion).iter().flat_map(|block| block.names()).map(str::to_owned).collect()
}

/// The deployment of the same version in each region of the job; none if the deployment takes no turns.
pub(crate) async fn deployments(client: &ApiClient, own: &Deployment) -> Vec<InRegion> {
    if !own.is_multiregion {
        return Vec::new();
    }
    let (client, path) =
        (client.in_namespace(&own.namespace), format!("/v1/job/{}", path_segment(&own.job_id)));
    // A token may read deployments and yet fail here. The section is left out then.
    let Ok((job, _)) = client.get_typed::<Job>(&path, &[]).await else { return Vec::new() };
    let (path, client) = (&format!("{path}/deployments"), &client);
    let of_version = |all: Result<(Vec<Deployment>, _), HttpError>| {
        let same =
            all?.0.into_iter().filter(|other| other.is_multiregion && other.job_version == own.job_version);
        Ok(same.max_by_key(|other| other.create_index))
    };
    let asked = job.multiregion.iter().flat_map(|block| block.names()).map(|region| async move {
        let deployment = of_version(client.in_region(region).get_typed(path, &[]).await);
        InRegion { region: region.to_owned(), deployment }
    });
    futures::future::join_all(asked).await
}

//! Tells what a stopped job still holds that another cluster's copy of it would need.

use std::collections::HashSet;

use api::allocations::AllocStub;
use api::csi::Volume;
use api::job::Job;
use api::jobs::JobStub;
use model::{ClientStatus, JobStatus};

use super::cluster::Cluster;
use super::health::Pending;
use super::{Error, Name, job, volumes};

/// Waits for the job's allocations and their volumes, or for those children that must not overlap with new ones.
pub(super) async fn remains(cluster: &Cluster, name: &Name, job: &Job) -> Result<Pending, Error> {
    let not_ended =
        |left, what| (left > 0).then(|| format!("{left} of its {what} have not ended on {}", cluster.name));
    if job::launches_children(job) {
        if job.periodic.as_ref().is_none_or(|periodic| periodic.prohibit_overlap != Some(true))
            && job::exclusive(job).is_none()
            && volumes::attached(cluster, name, job).await?.is_empty()
        {
            return Ok(None);
        }
        let prefix = format!("{}/", name.key);
        let jobs: Vec<JobStub> =
            cluster.list("/v1/jobs", &[("namespace", &name.namespace), ("prefix", &prefix)]).await?;
        let live = jobs.iter().filter(|child| child.parent_id == name.key && child.status != JobStatus::Dead);
        if let Some(pending) = not_ended(live.count(), "children") {
            return Ok(Some(pending));
        }
    }
    let allocs: Vec<AllocStub> = cluster.list(&name.job_path("/allocations"), &name.query()).await?;
    let live = allocs.iter().filter(|alloc| {
        !matches!(
            alloc.client_status.known(),
            Some(ClientStatus::Complete | ClientStatus::Failed | ClientStatus::Lost)
        )
    });
    match not_ended(live.count(), "allocations") {
        None => claimed(cluster, name, job, &allocs).await,
        pending => Ok(pending),
    }
}

/// A cluster detaches a CSI volume some time after its allocation has ended. By then the other could have attached it.
async fn claimed(cluster: &Cluster, name: &Name, job: &Job, allocs: &[AllocStub]) -> Result<Pending, Error> {
    let ids: HashSet<_> = allocs.iter().map(|alloc| alloc.id.as_str()).collect();
    let is_held = |volume: &Volume| {
        volumes::claims(volume).any(|id| ids.contains(id))
            || volumes::holders(volume).any(|id| volumes::is_own(name, id))
    };
    let held = volumes::of_job(cluster, name, job).await?.into_iter().find(is_held);
    Ok(held.map(|volume| format!("{} has not released the volume {:?}", cluster.name, volume.id)))
}

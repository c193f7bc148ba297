//! Tells what a stopped job still holds that another cluster's copy of it would need.

use std::collections::HashSet;

use serde_json::Value;

use super::cluster::{Cluster, text};
use super::health::Pending;
use super::{Error, Name, job, volumes};

/// Waits for the job's allocations and their volumes, or for those children that must not overlap with new ones.
pub(super) async fn remains(cluster: &Cluster, name: &Name, job: &Value) -> Result<Pending, Error> {
    let not_ended =
        |left, what| (left > 0).then(|| format!("{left} of its {what} have not ended on {}", cluster.name));
    if job::launches_children(job) {
        if job["Periodic"]["ProhibitOverlap"] != true
            && job::exclusive(job).is_none()
            && volumes::attached(cluster, name, job).await?.is_empty()
        {
            return Ok(None);
        }
        let prefix = format!("{}/", name.key);
        let jobs = cluster.list("/v1/jobs", &[("namespace", &name.namespace), ("prefix", &prefix)]).await?;
        let live =
            jobs.iter().filter(|child| child["ParentID"] == name.key.as_str() && child["Status"] != "dead");
        if let Some(pending) = not_ended(live.count(), "children") {
            return Ok(Some(pending));
        }
    }
    let allocs = cluster.list(&name.job_path("/allocations"), &name.query()).await?;
    let live =
        allocs.iter().filter(|alloc| !matches!(text(&alloc["ClientStatus"]), "complete" | "failed" | "lost"));
    match not_ended(live.count(), "allocations") {
        None => claimed(cluster, name, job, &allocs).await,
        pending => Ok(pending),
    }
}

/// A cluster detaches a CSI volume some time after its allocation has ended. By then the other could have attached it.
async fn claimed(cluster: &Cluster, name: &Name, job: &Value, allocs: &[Value]) -> Result<Pending, Error> {
    let ids: HashSet<_> = allocs.iter().map(|alloc| text(&alloc["ID"])).collect();
    let is_held = |volume: &Value| {
        volumes::claims(volume).any(|id| ids.contains(id))
            || volumes::holders(volume).any(|id| volumes::is_own(name, id))
    };
    let held = volumes::of_job(cluster, name, job).await?.into_iter().find(is_held);
    Ok(held.map(|volume| format!("{} has not released the volume {}", cluster.name, volume["ID"])))
}

//! Tells what a stopped job still holds that another cluster's copy of it would need.

use std::collections::HashSet;

use serde_json::Value;

use super::cluster::{Cluster, text};
use super::health::Pending;
use super::kind::Kind;
use super::{Error, Name, job};

/// Waits for the job's allocations and their volumes, or for those children that must not overlap with new ones.
pub(super) async fn remains(cluster: &Cluster, name: &Name, job: &Value) -> Result<Pending, Error> {
    let not_ended =
        |left, what| (left > 0).then(|| format!("{left} of its {what} have not ended on {}", cluster.name));
    if job::launches_children(job) {
        if job["Periodic"]["ProhibitOverlap"] != true && job::exclusive(job).is_none() {
            return Ok(None);
        }
        let prefix = format!("{}/", name.key);
        let jobs = cluster.list("/v1/jobs", &[("namespace", &name.namespace), ("prefix", &prefix)]).await?;
        let live =
            jobs.iter().filter(|child| child["ParentID"] == name.key.as_str() && child["Status"] != "dead");
        return Ok(not_ended(live.count(), "children"));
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
    for asked in job::volumes(job).filter(|volume| volume["Type"] == "csi") {
        let source = text(&asked["Source"]);
        let query = [("namespace", name.namespace.as_str()), ("type", "csi"), ("prefix", source)];
        for stub in cluster.list("/v1/volumes", &query).await? {
            // With `per_alloc`, the index follows in brackets.
            let rest = text(&stub["ID"]).strip_prefix(source);
            if !rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('[')) {
                continue;
            }
            let volume = Kind::CsiVolume.read(cluster, name, &stub).await?.unwrap_or_default();
            let claims =
                ["ReadAllocs", "WriteAllocs"].into_iter().filter_map(|field| volume[field].as_object());
            if claims.flat_map(|claims| claims.keys()).any(|id| ids.contains(id.as_str())) {
                return Ok(Some(format!(
                    "{} has not released the volume {:?}",
                    cluster.name,
                    text(&stub["ID"])
                )));
            }
        }
    }
    Ok(None)
}

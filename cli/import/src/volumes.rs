//! The CSI volumes of a job. An attachment belongs to a volume and a machine, not to a scheduler, so the cluster that
//! lets go of a volume would detach it under the other's tasks.

use serde_json::Value;

use super::cluster::{Cluster, items, text};
use super::kind::Kind;
use super::{Error, Name, job};
use commands::http::path_segment;

/// Why a job with such a volume stops first, whatever the access mode.
pub(super) const ATTACHED: &str = "a volume that its plugin attaches";

/// The job's CSI volumes as the cluster shows them.
pub(super) async fn of_job(cluster: &Cluster, name: &Name, job: &Value) -> Result<Vec<Value>, Error> {
    let mut volumes = Vec::new();
    for asked in job::volumes(job).filter(|volume| volume["Type"] == "csi") {
        let query =
            [("namespace", name.namespace.as_str()), ("type", "csi"), ("prefix", text(&asked["Source"]))];
        for stub in
            cluster.list("/v1/volumes", &query).await?.iter().filter(|stub| names(asked, text(&stub["ID"])))
        {
            volumes.extend(Kind::CsiVolume.read(cluster, name, stub).await?);
        }
    }
    Ok(volumes)
}

/// Those of them whose plugin attaches, or may do so.
pub(super) async fn attached(cluster: &Cluster, name: &Name, job: &Value) -> Result<Vec<Value>, Error> {
    let mut attached = Vec::new();
    for volume in of_job(cluster, name, job).await? {
        let path = format!("/v1/plugin/csi/{}", path_segment(text(&volume["PluginID"])));
        let plugin = cluster.find(&path, &[]).await?.unwrap_or_default();
        let controllers = plugin["Controllers"].as_object().into_iter().flat_map(|all| all.values());
        let attaches = controllers
            .filter(|own| own["Healthy"] == true)
            .map(|own| own["ControllerInfo"]["SupportsAttachDetach"] == true)
            .max();
        attached.extend(attaches.unwrap_or(plugin["ControllerRequired"] != false).then_some(volume));
    }
    Ok(attached)
}

/// Says which other job of the cluster has one of the `attached` volumes, or will claim it at its next launch.
pub(super) async fn other_user(
    cluster: &Cluster,
    name: &Name,
    attached: &[Value],
) -> Result<Option<String>, Error> {
    let told = |other: &str, volume: &Value| {
        Ok(Some(format!(
            "job {other:?} uses the volume {} too, and {} would detach it under this job; stop that job there, and \
             move it with -force after this one",
            volume["ID"], cluster.name
        )))
    };
    for volume in attached {
        if let Some(other) = holders(volume).find(|id| !is_own(name, id)) {
            return told(other, volume);
        }
    }
    let stubs =
        if attached.is_empty() { Vec::new() } else { cluster.list("/v1/jobs", &name.query()).await? };
    let live = stubs.iter().filter(|stub| stub["Stop"] != true && stub["Status"] != "dead");
    for id in live.map(|stub| text(&stub["ID"])).filter(|id| !is_own(name, id)) {
        let other =
            cluster.find(&format!("/v1/job/{}", path_segment(id)), &name.query()).await?.unwrap_or_default();
        let is_used = |volume: &&Value| {
            job::volumes(&other).any(|asked| asked["Type"] == "csi" && names(asked, text(&volume["ID"])))
        };
        if let Some(volume) = attached.iter().find(is_used) {
            return told(id, volume);
        }
    }
    Ok(None)
}

/// True if a group's `volume` block means this volume. With `per_alloc`, the index follows in brackets.
pub(super) fn names(asked: &Value, id: &str) -> bool {
    id.strip_prefix(text(&asked["Source"])).is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
}

/// The ids of the allocations that have not released the volume.
pub(super) fn claims(volume: &Value) -> impl Iterator<Item = &str> {
    let claims = ["ReadAllocs", "WriteAllocs"].into_iter().filter_map(|field| volume[field].as_object());
    claims.flat_map(|claims| claims.keys()).map(String::as_str)
}

/// The ids of their jobs.
pub(super) fn holders(volume: &Value) -> impl Iterator<Item = &str> {
    let holding =
        items(&volume["Allocations"]).iter().filter(|alloc| claims(volume).any(|id| alloc["ID"] == id));
    holding.map(|alloc| text(&alloc["JobID"]))
}

/// True for the id of the job or of one of its children.
pub(super) fn is_own(name: &Name, id: &str) -> bool {
    id.strip_prefix(&name.key).is_some_and(|rest| {
        rest.is_empty() || rest.starts_with("/periodic-") || rest.starts_with("/dispatch-")
    })
}

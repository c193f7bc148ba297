//! The CSI volumes of a job. An attachment belongs to a volume and a machine, not to a scheduler, so the cluster that
//! lets go of a volume would detach it under the other's tasks.

use api::csi::{Plugin, Volume};
use api::job::Job;
use api::jobs::JobStub;
use model::JobStatus;
use model::job::{VolumeKind, VolumeRequest};

use super::cluster::Cluster;
use super::kind::Kind;
use super::stub::Stub;
use super::{Error, Name, job};
use commands::http::path_segment;

/// Why a job with such a volume stops first, whatever the access mode.
pub(super) const ATTACHED: &str = "a volume that its plugin attaches";

/// The job's CSI volumes as the cluster shows them.
pub(super) async fn of_job(cluster: &Cluster, name: &Name, job: &Job) -> Result<Vec<Volume>, Error> {
    let mut volumes = Vec::new();
    for asked in job::volumes(job).filter(|volume| volume.kind == VolumeKind::Csi) {
        let query =
            [("namespace", name.namespace.as_str()), ("type", "csi"), ("prefix", asked.source.as_str())];
        for stub in cluster
            .list::<Stub>("/v1/volumes", &query)
            .await?
            .iter()
            .filter(|stub| names(asked, stub.id.as_str()))
        {
            volumes.extend(cluster.find::<Volume>(&Kind::CsiVolume.path(stub), &name.query()).await?);
        }
    }
    Ok(volumes)
}

/// Those of them whose plugin attaches, or may do so.
pub(super) async fn attached(cluster: &Cluster, name: &Name, job: &Job) -> Result<Vec<Volume>, Error> {
    let mut attached = Vec::new();
    for volume in of_job(cluster, name, job).await? {
        let path = format!("/v1/plugin/csi/{}", path_segment(volume.plugin_id.as_str()));
        let plugin: Option<Plugin> = cluster.find(&path, &[]).await?;
        let healthy =
            plugin.iter().flat_map(|plugin| plugin.controllers.values()).filter(|info| info.healthy);
        let attaches = healthy.map(|info| info.controller.as_ref().is_some_and(|can| can.attach)).max();
        attached.extend(
            attaches.unwrap_or(plugin.is_none_or(|plugin| plugin.controller_required)).then_some(volume),
        );
    }
    Ok(attached)
}

/// Says which other job of the cluster has one of the `attached` volumes, or will claim it at its next launch.
pub(super) async fn other_user(
    cluster: &Cluster,
    name: &Name,
    attached: &[Volume],
) -> Result<Option<String>, Error> {
    let told = |other: &str, volume: &Volume| {
        Ok(Some(format!(
            "job {other:?} uses the volume {:?} too, and {} would detach it under this job; stop that job there, and \
             move it with -force after this one",
            volume.id, cluster.name
        )))
    };
    for volume in attached {
        if let Some(other) = holders(volume).find(|id| !is_own(name, id)) {
            return told(other, volume);
        }
    }
    let stubs: Vec<JobStub> =
        if attached.is_empty() { Vec::new() } else { cluster.list("/v1/jobs", &name.query()).await? };
    let live = stubs.iter().filter(|stub| !stub.stop && stub.status != JobStatus::Dead);
    for id in live.map(|stub| stub.id.as_str()).filter(|id| !is_own(name, id)) {
        let other: Job =
            cluster.find(&format!("/v1/job/{}", path_segment(id)), &name.query()).await?.unwrap_or_default();
        let is_used = |volume: &&Volume| {
            job::volumes(&other)
                .any(|asked| asked.kind == VolumeKind::Csi && names(asked, volume.id.as_str()))
        };
        if let Some(volume) = attached.iter().find(is_used) {
            return told(id, volume);
        }
    }
    Ok(None)
}

/// True if a group's `volume` block means this volume. With `per_alloc`, the index follows in brackets.
pub(super) fn names(asked: &VolumeRequest, id: &str) -> bool {
    id.strip_prefix(asked.source.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
}

/// The ids of the allocations that have not released the volume.
pub(super) fn claims(volume: &Volume) -> impl Iterator<Item = &str> {
    let claims = volume.read_allocs.iter().chain(&volume.write_allocs);
    claims.flat_map(|claims| claims.keys()).map(String::as_str)
}

/// The ids of their jobs.
pub(super) fn holders(volume: &Volume) -> impl Iterator<Item = &str> {
    let holding = volume.allocations.iter().filter(|alloc| claims(volume).any(|id| alloc.id == id));
    holding.map(|alloc| alloc.job_id.as_str())
}

/// True for the id of the job or of one of its children.
pub(super) fn is_own(name: &Name, id: &str) -> bool {
    id.strip_prefix(&name.key).is_some_and(|rest| {
        rest.is_empty() || rest.starts_with("/periodic-") || rest.starts_with("/dispatch-")
    })
}

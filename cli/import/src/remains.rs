//! Tells what a stopped job still holds that another cluster's copy of it would need.

use std::collections::HashSet;

use api::allocations::AllocStub;
use api::csi::Volume;
use api::job::Job;
use api::jobs::JobStub;
use model::{ClientStatus, JobStatus, TaskRunState};

use super::cluster::Cluster;
use super::health::Pending;
use super::{Error, Name, job, volumes};

/// What shows that a failed or lost allocation has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Proof {
    /// Its status, which is enough for its own cluster to replace it.
    Status,
    /// Its node's report on each task. An allocation has failed as soon as one task has, while the others still shut
    /// down, and an agent that is lost leaves its tasks running.
    Tasks,
}

/// Waits for the job's allocations and their volumes, or for those children that must not overlap with new ones.
pub(super) async fn remains(
    cluster: &Cluster,
    name: &Name,
    job: &Job,
    proof: Proof,
) -> Result<Pending, Error> {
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
    let allocs = allocations(cluster, name, job).await?;
    let live = allocs.iter().filter(|alloc| may_run(alloc, proof));
    match not_ended(live.count(), "allocations") {
        None => claimed(cluster, name, job, &allocs).await,
        pending => Ok(pending),
    }
}

/// Those of the job, also from before a purge, or those of its children. A stopped child is dead before its tasks are.
pub(super) async fn allocations(cluster: &Cluster, name: &Name, job: &Job) -> Result<Vec<AllocStub>, Error> {
    if !job::launches_children(job) {
        return cluster
            .list(&name.job_path("/allocations"), &[("namespace", &name.namespace), ("all", "true")])
            .await;
    }
    let mut allocs: Vec<AllocStub> = cluster.list("/v1/allocations", &name.query()).await?;
    allocs.retain(|alloc| volumes::is_own(name, &alloc.job_id));
    Ok(allocs)
}

/// True if no stop would reach the allocation's tasks.
pub(super) fn is_out_of_reach(alloc: &AllocStub) -> bool {
    matches!(alloc.client_status.known(), Some(ClientStatus::Lost | ClientStatus::Unknown))
        && may_run(alloc, Proof::Tasks)
}

pub(super) fn may_run(alloc: &AllocStub, proof: Proof) -> bool {
    match alloc.client_status.known() {
        Some(ClientStatus::Complete) => false,
        Some(ClientStatus::Failed | ClientStatus::Lost) if proof == Proof::Status => false,
        Some(ClientStatus::Failed | ClientStatus::Lost) => {
            alloc.task_states.iter().flatten().any(|(_, task)| task.state == TaskRunState::Running)
        }
        _ => true,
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::cluster::decode;

    #[test]
    fn a_writer_has_ended_only_when_its_node_says_so() {
        for (status, task, runs, is_cut_off) in [
            ("failed", "running", true, false),
            ("failed", "dead", false, false),
            ("lost", "running", true, true),
            ("lost", "dead", false, false),
            ("unknown", "running", true, true),
        ] {
            let alloc =
                decode(&json!({"ClientStatus": status, "TaskStates": {"db": {"State": task}}})).unwrap();
            assert_eq!(may_run(&alloc, Proof::Tasks), runs, "{status} {task}");
            assert_eq!(may_run(&alloc, Proof::Status), status == "unknown", "{status} {task}");
            assert_eq!(is_out_of_reach(&alloc), is_cut_off, "{status} {task}");
        }
    }
}

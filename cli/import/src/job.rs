//! A job as either cluster shows it, and the requests about it that both understand.

use std::time::Duration;

use api::allocations::AllocStub;
use api::job::{Job, Task, TaskGroup};
use api::jobs::{JobStub, JobVersions, RegisterResponse};
use api::plan::PlanResponse;
use commands::http::Whole;
use model::job::VolumeRequest;
use model::{ClientStatus, DesiredStatus, JobType};
use serde_json::{Value, json};

use super::cluster::{Cluster, decode, items, text};
use super::data::JobData;
use super::{Error, Name, keys, partial, slots};

/// The version tag that keeps a stopped job from being collected in Drover.
const TAG: &str = "imported";
/// Fields that a cluster sets itself. Without `Region`, a job belongs to the region that gets it.
const OF_THE_CLUSTER: &str = "Region Status StatusDescription Stable Version VersionTag SubmitTime CreateIndex \
    ModifyIndex JobModifyIndex NomadTokenID";

/// A job with its source, ready to be registered.
pub(super) struct Submission {
    pub(super) job: Whole<Job>,
    pub(super) source: Value,
}

impl Submission {
    /// Reads the source of a job that `cluster` has shown.
    pub(super) async fn of(
        cluster: &Cluster,
        name: &Name,
        job: &Whole<Job>,
        stop: bool,
    ) -> Result<Submission, Error> {
        let version = job.version.unwrap_or(0).to_string();
        let query = [("namespace", name.namespace.as_str()), ("version", &version)];
        let source = cluster.find(&name.job_path("/submission"), &query).await?.unwrap_or_default();
        Ok(Submission { job: decode(&portable(job.json(), stop))?, source })
    }

    /// Changes the job as JSON, so that it keeps the fields that only one cluster knows.
    pub(super) fn rewrite<T>(&mut self, change: fn(&mut Value) -> T) -> Result<T, Error> {
        let mut job = self.job.json().clone();
        let result = change(&mut job);
        self.job = decode(&job)?;
        Ok(result)
    }

    /// Registers the job if its modify index is still `index`, or 0 and it does not exist. `None` checks nothing.
    pub(super) async fn register(
        &self,
        cluster: &Cluster,
        name: &Name,
        index: Option<u64>,
        policy_override: bool,
    ) -> Result<RegisterResponse, Error> {
        let body = json!({
            "Job": self.job, "Submission": self.source, "PolicyOverride": policy_override,
            "EnforceIndex": index.is_some(), "JobModifyIndex": index.unwrap_or(0),
        });
        cluster.put("/v1/jobs", &name.query(), &body).await
    }
}

/// The job without what belongs to the cluster that showed it, or to an unfinished move.
pub(super) fn portable(job: &Value, stop: bool) -> Value {
    let mut fields = job.as_object().cloned().unwrap_or_default();
    fields.retain(|field, _| !OF_THE_CLUSTER.split(' ').any(|known| known == field));
    fields.insert("Stop".to_owned(), stop.into());
    for group in fields.get_mut("TaskGroups").and_then(Value::as_array_mut).into_iter().flatten() {
        // Each cluster makes its own proxies from the `connect` blocks.
        if let Some(tasks) = group.get_mut("Tasks").and_then(Value::as_array_mut) {
            tasks.retain(|task| {
                !task["Kind"].as_str().is_some_and(|kind| {
                    kind.starts_with(model::mesh::PROXY) || kind.starts_with(model::mesh::INGRESS)
                })
            });
        }
        if let Some(constraints) = group.get_mut("Constraints").and_then(Value::as_array_mut) {
            drop_implied(constraints);
        }
    }
    let mut job = Value::Object(fields);
    partial::make_whole(&mut job);
    job
}

/// A job of Nomad's as Drover is to get it.
pub(super) fn for_drover(job: &Value, stop: bool) -> Value {
    let mut job = portable(job, stop);
    keys::to_newer(&mut job);
    job
}

/// The warnings of a plan or a registration, in one line.
pub(super) fn warnings(cluster: &Cluster, warnings: &str) -> Option<String> {
    let all = super::error::one_line(warnings);
    (!all.is_empty()).then(|| format!("{} warns: {all}", cluster.name))
}

/// Removes the constraints that Drover implies and Nomad does not. Drover adds them again where it needs them.
fn drop_implied(constraints: &mut Vec<Value>) {
    constraints.retain(|constraint| constraint["LTarget"] != "${attr.drover.feature_level}");
    // Nomad implies these only for a group that does not ask for a version itself.
    for (target, bound) in [("${attr.consul.version}", ">= 1.8.0"), ("${attr.vault.version}", ">= 0.6.1")] {
        if constraints
            .iter()
            .any(|constraint| constraint["LTarget"] == target && constraint["RTarget"] != bound)
        {
            constraints
                .retain(|constraint| constraint["LTarget"] != target || constraint["RTarget"] != bound);
        }
    }
}

pub(super) async fn plan(
    cluster: &Cluster,
    name: &Name,
    job: &Value,
    policy_override: bool,
) -> Result<PlanResponse, Error> {
    let body = json!({"Job": job, "Diff": true, "PolicyOverride": policy_override});
    cluster.put(&name.job_path("/plan"), &name.query(), &body).await
}

/// Tags the present version of a stopped job in Drover, and no other.
pub(super) async fn hold(drover: &Cluster, name: &Name) -> Result<(), Error> {
    let job: Job = drover.get(&name.job_path(""), &name.query()).await?;
    if job.version_tag.is_some() {
        return Ok(());
    }
    if job.version.unwrap_or(0) > 0 {
        release(drover, name).await?;
    }
    let body = json!({"Version": job.version, "Description": "Waits for drover import -move"});
    drover.put::<Value>(&name.job_path(&format!("/versions/{TAG}/tag")), &name.query(), &body).await.map(drop)
}

/// Removes the tag, if a version has it.
pub(super) async fn release(drover: &Cluster, name: &Name) -> Result<(), Error> {
    let listed: JobVersions = drover.get(&name.job_path("/versions"), &name.query()).await?;
    if listed.versions.iter().filter_map(|job| job.version_tag.as_ref()).any(|tag| tag.name == TAG) {
        drover.delete(&name.job_path(&format!("/versions/{TAG}/tag")), &name.query()).await?;
    }
    Ok(())
}

/// Says that the job has allocations of another version than its own, which a move would not start again.
pub(super) async fn mixed_versions(
    cluster: &Cluster,
    name: &Name,
    job: &Job,
) -> Result<Option<String>, Error> {
    let version = job.version.unwrap_or(0);
    let allocs: Vec<AllocStub> = cluster.list(&name.job_path("/allocations"), &name.query()).await?;
    let mut running = allocs.iter().filter(|alloc| {
        alloc.client_status == ClientStatus::Running && alloc.desired_status == DesiredStatus::Run
    });
    Ok(running.find(|alloc| alloc.job_version != version).map(|alloc| {
        format!(
            "its version on {} is {1}, but version {2} still runs; finish, promote or revert its deployment first, or \
             give -force to start version {1}",
            cluster.name, version, alloc.job_version
        )
    }))
}

/// True for a periodic or parameterized job.
pub(super) fn launches_children(job: &Job) -> bool {
    job.periodic.is_some() || job.parameterized_job.is_some()
}

pub(super) fn has_deployments(group: &TaskGroup) -> bool {
    group.update.as_ref().is_some_and(|update| update.max_parallel > Some(0))
}

pub(super) fn is_batch(job: &Job) -> bool {
    JobType::from(text(&job.kind)).runs_to_completion()
}

pub(super) fn is_on_every_node(job: &Job) -> bool {
    JobType::from(text(&job.kind)).runs_on_every_node()
}

/// A job with those fields of its stub that [`left_out`] reads.
pub(super) fn outline(stub: &JobStub) -> Job {
    Job {
        kind: Some(stub.kind.clone()),
        parameterized_job: stub.parameterized_job.then(Default::default),
        parent_id: Some(stub.parent_id.clone()),
        periodic: stub.periodic.then(Default::default),
        status: Some(stub.status.to_string()),
        ..Job::default()
    }
}

/// Why a job is neither imported nor moved.
pub(super) fn left_out(job: &Job) -> Option<&'static str> {
    if !text(&job.parent_id).is_empty() {
        return Some("it is the child of another job");
    }
    (is_batch(job) && !launches_children(job) && text(&job.status) == "dead").then_some("it has finished")
}

pub(super) fn groups(job: &Job) -> &[TaskGroup] {
    items(&job.task_groups)
}

pub(super) fn tasks(job: &Job) -> impl Iterator<Item = &Task> {
    groups(job).iter().flat_map(|group| items(&group.tasks))
}

pub(super) fn volumes(job: &Job) -> impl Iterator<Item = &VolumeRequest> {
    groups(job).iter().flat_map(|group| group.volumes.values())
}

/// What the job has that only one cluster at a time can use.
pub(super) fn exclusive(job: &Job) -> Option<&'static str> {
    if groups(job).iter().flat_map(slots::static_ports).next().is_some() {
        return Some("a static port");
    }
    JobData::of(job).exclusive()
}

/// How long the slowest group may take to end, if its tasks stop one after the other.
pub(super) fn time_to_stop(job: &Job) -> Duration {
    let of_group = |group: &TaskGroup| {
        let of_tasks = items(&group.tasks).iter().flat_map(|task| [task.shutdown_delay, task.kill_timeout]);
        of_tasks
            .chain([group.shutdown_delay])
            .flatten()
            .map(|ns| Duration::from_nanos(ns.0.unsigned_abs()))
            .sum()
    };
    groups(job).iter().map(of_group).max().unwrap_or_default()
}

pub(super) fn is_csi_plugin(job: &Job) -> bool {
    tasks(job).any(|task| task.csi_plugin_config.is_some())
}

/// What makes a move stop the job in the old cluster before it starts it in the new one.
pub(super) fn stops_first(job: &Job) -> Option<&'static str> {
    let has_schedule = job.periodic.is_some() || tasks(job).any(|task| task.schedule.is_some());
    let is_work = is_batch(job) && !launches_children(job);
    exclusive(job)
        .or(has_schedule.then_some("a schedule"))
        .or(is_work.then_some("batch work, which begins again"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_stops_first_if_it_cannot_run_twice() {
        let stops_first = |job: &Value| stops_first(&decode(job).unwrap());
        let of_group = |group: Value| stops_first(&json!({"Type": "service", "TaskGroups": [group]}));
        let ports = json!([{"ReservedPorts": [{"Value": 80}]}]);
        assert_eq!(of_group(json!({"Networks": [{"DynamicPorts": [{}], "ReservedPorts": null}]})), None);
        assert_eq!(of_group(json!({"Networks": ports})), Some("a static port"));
        assert_eq!(of_group(json!({"Tasks": [{"Resources": {"Networks": ports}}]})), Some("a static port"));
        assert_eq!(of_group(json!({"Tasks": [{"Schedule": {}}]})), Some("a schedule"));
        for (kind, mode, read_only, is_exclusive) in [
            ("host", "", false, true),
            ("host", "", true, false),
            ("host", "single-node-multi-writer", false, false),
            ("csi", "single-node-reader-only", true, true),
            ("csi", "multi-node-single-writer", false, true),
            ("csi", "multi-node-single-writer", true, false),
            ("csi", "multi-node-multi-writer", false, false),
        ] {
            let volume = json!({"Type": kind, "AccessMode": mode, "ReadOnly": read_only});
            assert_eq!(of_group(json!({"Volumes": {"v": volume}})).is_some(), is_exclusive, "{volume}");
        }
        assert_eq!(stops_first(&json!({"Type": "batch", "Periodic": {}})), Some("a schedule"));
        assert_eq!(stops_first(&json!({"Type": "batch", "ParameterizedJob": {}})), None);
        assert!(stops_first(&json!({"Type": "batch"})).is_some());
    }

    #[test]
    fn a_portable_job_has_nothing_of_its_cluster() {
        let consul = |bound| json!({"LTarget": "${attr.consul.version}", "RTarget": bound});
        let all =
            [consul(">= 1.7.0"), consul(">= 1.8.0"), json!({"LTarget": "${attr.drover.feature_level}"})];
        let job = json!({"ID": "a", "Region": "eu", "VersionTag": {}, "TaskGroups": [{"Constraints": all}]});
        let groups = json!([{"Constraints": [consul(">= 1.7.0")]}]);
        assert_eq!(portable(&job, true), json!({"ID": "a", "Stop": true, "TaskGroups": groups}));
    }
}

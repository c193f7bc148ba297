//! The jobs that run through an upgrade. Each process notes its start in a file, whatever the servers report.

use std::fs;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;

use super::CLIENTS;
use crate::setups::tasks::until;

/// The allocations of the job that is updated one by one, which takes about as long as the upgrade.
const ROLLING: u64 = 8;

/// Starts four jobs. Then begins a rolling update of one, and leaves a canary of another waiting for its promotion.
pub(super) async fn begin(cluster: &Cluster) {
    for (id, count) in [("steady", 3), ("rolls", ROLLING), ("canary", 2)] {
        register(cluster, &job(cluster, id, "service", count, "first")).await;
        deployed(cluster, id, 0).await;
    }
    register(cluster, &job(cluster, "everywhere", "system", 1, "first")).await;
    processes_are(cluster, "everywhere", "first", (CLIENTS as u64, CLIENTS as u64)).await;

    let mut canary = job(cluster, "canary", "service", 2, "second");
    canary["Job"]["TaskGroups"][0]["Update"]["Canary"] = json!(1);
    register(cluster, &canary).await;
    let mut rolls = job(cluster, "rolls", "service", ROLLING, "second");
    rolls["Job"]["TaskGroups"][0]["Update"] = json!({ "MaxParallel": 1, "MinHealthyTime": "3s" });
    register(cluster, &rolls).await;
    for id in ["canary", "rolls"] {
        processes_are(cluster, id, "second", (1, 1)).await;
    }
}

/// Writes what the previous release has, runs a batch job to its end, and lowers a count, which the new level stores in
/// another way. `name` must be new.
pub(super) async fn use_the_previous_features(cluster: &Cluster, name: &str) {
    let (path, quota) = (format!("/v1/quota/{name}"), json!({ "Name": name }));
    eventually("a quota", || cluster.put(0, &path, &quota)).await;
    register(cluster, &raw_exec(name, "batch", 1, "/bin/true", &[])).await;
    until(cluster, &format!("/v1/job/{name}/allocations"), |allocs| allocs[0]["ClientStatus"] == "complete")
        .await;
    let id = format!("{name}-scaled");
    register(cluster, &job(cluster, &id, "service", 2, "first")).await;
    processes_are(cluster, &id, "first", (2, 2)).await;
    let path = format!("/v1/job/{id}/scale");
    let group = until(cluster, &format!("/v1/job/{id}"), |_| true).await["TaskGroups"][0]["Name"].clone();
    let body = json!({ "Count": 0, "Target": { "Group": group } });
    eventually("a lower count", || cluster.put(0, &path, &body)).await;
    processes_are(cluster, &id, "first", (2, 0)).await;
}

/// Lets both deployments succeed, and checks that no process was started twice or ended without an update.
pub(super) async fn finish(cluster: &Cluster) {
    let waiting = until(cluster, "/v1/job/canary/deployment", |found| found["Status"] == "running").await;
    let id = waiting["ID"].as_str().unwrap();
    let (path, body) = (format!("/v1/deployment/promote/{id}"), json!({ "DeploymentID": id, "All": true }));
    eventually("the promotion", || cluster.put(0, &path, &body)).await;
    for (id, count) in [("rolls", ROLLING), ("canary", 2)] {
        deployed(cluster, id, 1).await;
        processes_are(cluster, id, "first", (count, 0)).await;
        processes_are(cluster, id, "second", (count, count)).await;
    }
    processes_are(cluster, "steady", "first", (3, 3)).await;
    processes_are(cluster, "everywhere", "first", (CLIENTS as u64, CLIENTS as u64)).await;
}

fn job(cluster: &Cluster, id: &str, kind: &str, count: u64, version: &str) -> Value {
    let script = format!("echo $$ >> {}/{id}.{version}; exec sleep 900", cluster.dir().display());
    raw_exec(id, kind, count, "/bin/sh", &["-c", &script])
}

async fn register(cluster: &Cluster, body: &Value) {
    eventually("a registration", || cluster.put(0, "/v1/jobs", body)).await;
}

async fn deployed(cluster: &Cluster, id: &str, version: u64) {
    let path = format!("/v1/job/{id}/deployment");
    until(cluster, &path, |found| found["JobVersion"] == version && found["Status"] == "successful").await;
}

/// Waits until a version of a job has had this many starts, and this many of those processes live.
async fn processes_are(cluster: &Cluster, id: &str, version: &str, wanted: (u64, u64)) {
    eventually(&format!("{wanted:?} started and living processes of the {version} {id}"), async || {
        let starts = fs::read_to_string(cluster.dir().join(format!("{id}.{version}"))).unwrap_or_default();
        let lives = |pid: &&str| {
            fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.starts_with(b"sleep"))
        };
        let found = (starts.lines().count() as u64, starts.lines().filter(lives).count() as u64);
        if found == wanted { Ok(()) } else { Err(found) }
    })
    .await;
}

//! This build must open the data directories of all releases. Each `tests/fixtures/data-*` holds the expected contents
//! and `data.tar.gz`, with a server's log, snapshot, tables and keys and a client agent's state.
//!
//! `DROVER_FIXTURE=write` adds the fixture of a release; see [`write`].

mod fifth;
mod fourth;
mod later;
mod replay;
mod sixth;
mod third;
mod write;

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;
use tests::job::raw_exec;

use tests::bin;
pub(crate) use write::{is_asked_to_write, pack};

const ARCHIVE: &str = "data.tar.gz";
const EXPECTED: &str = "expected.json";
/// Names of the agents' data directories in a test cluster.
const SERVER: &str = "server0";
const CLIENT: &str = "client1";
/// A backup of the server's last state, in the archives since the second release.
const BACKUP: &str = "last.snap";

pub(crate) fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures")
}

fn unpack(fixture: &Path, into: &Path) {
    let archive = File::open(fixture.join(ARCHIVE)).unwrap();
    tar::Archive::new(GzDecoder::new(archive)).unpack(into).unwrap();
}

/// A server's data, without time-dependent fields.
async fn contents(cluster: &Cluster) -> Value {
    let list = async |path: &str, keys: &[&str]| {
        let all = cluster.get(0, path).await.unwrap();
        let pick = |one: &Value| -> Value { keys.iter().map(|key| (*key, one[*key].clone())).collect() };
        all.as_array().unwrap().iter().map(pick).collect::<Value>()
    };
    let mut all = json!({
        "Jobs": list("/v1/jobs?namespace=*", &["ID", "Namespace", "Type", "Priority", "JobModifyIndex"]).await,
        "Allocations": list("/v1/allocations?namespace=*", &["ID", "Name", "NodeID", "JobVersion"]).await,
        "Nodes": list("/v1/nodes", &["ID", "Name", "Datacenter"]).await,
        "Namespaces": list("/v1/namespaces", &["Name", "Description"]).await,
        "Pools": list("/v1/node/pools", &["Name", "Description"]).await,
        "Quotas": list("/v1/quotas", &["Name", "Limits"]).await,
        "Volumes": list("/v1/volumes?type=host", &["ID", "Name", "NodeID"]).await,
        "CSIVolumes": list("/v1/volumes?type=csi", &["ID", "PluginID", "ExternalID"]).await,
        "ScalingPolicies": list("/v1/scaling/policies", &["ID", "Target"]).await,
        "Deployments": list("/v1/deployments", &["ID", "JobID", "JobVersion", "Status"]).await,
        "Variables": list("/v1/vars?namespace=*", &["Namespace", "Path", "ModifyIndex"]).await,
        "Versions": cluster.get(0, "/v1/job/waits/versions").await.unwrap()["Versions"].as_array().unwrap().len(),
    });
    for variable in all["Variables"].as_array().unwrap().clone() {
        let path = format!("/v1/var/{}", variable["Path"].as_str().unwrap());
        all[&path] = cluster.get(0, &path).await.unwrap()["Items"].clone();
    }
    all
}

/// Disables garbage collection, which would remove the contents of old fixtures.
fn keep_all() -> String {
    let what = ["job", "eval", "batch_eval", "deployment", "node"];
    what.iter().map(|what| format!("  {what}_gc_threshold = \"876000h\"\n")).collect()
}

async fn open(fixture: &Path) {
    let name = fixture.file_name().unwrap().to_string_lossy().into_owned();
    let expected: Value = serde_json::from_slice(&fs::read(fixture.join(EXPECTED)).unwrap()).unwrap();
    let setup = Setup { server_lines: keep_all(), ..Setup::default() };
    let mut cluster = Cluster::prepare_with(bin(), &std::env::temp_dir(), 1, &setup).unwrap();
    unpack(fixture, cluster.dir());
    let has_later_contents = cluster.dir().join(BACKUP).exists();
    if has_later_contents {
        later::prepare();
        replay::gives_the_stored_rows(fixture).await;
    }
    cluster.spawn(0).unwrap();
    cluster.leader().await.unwrap();
    let mut found = contents(&cluster).await;
    if expected.get(fourth::MARK).is_some() {
        found[fourth::MARK] = fourth::contents(&cluster).await;
    }
    if expected.get(fifth::MARK).is_some() {
        found[fifth::MARK] = fifth::contents(&cluster).await;
    }
    if expected.get(sixth::MARK).is_some() {
        found[sixth::MARK] = sixth::contents(&cluster).await;
    }
    for (what, wanted) in expected.as_object().unwrap() {
        assert_eq!(&found[what], wanted, "{name}: {what}");
    }
    // The client agent keeps its identity and history, and restarts the tasks that ran when it was archived.
    let client = cluster.add_client("").unwrap();
    cluster.await_ready_nodes(1).await.unwrap();
    eventually(&format!("{name}: the service runs again"), || async {
        let path = "/v1/job/keeps/allocations";
        let allocs = cluster.get(0, path).await.map_err(|error| error.to_string())?;
        let running = |alloc: &Value| {
            let events = alloc["TaskStates"]["main"]["Events"].as_array();
            let restarted = events.is_some_and(|events| events.len() > 3);
            alloc["ClientStatus"] == "running" && restarted
        };
        if allocs.as_array().unwrap().iter().any(running) { Ok(()) } else { Err(allocs.to_string()) }
    })
    .await;
    let nodes = cluster.get(0, "/v1/nodes").await.unwrap();
    let ids: Vec<&Value> = nodes.as_array().unwrap().iter().map(|node| &node["ID"]).collect();
    assert_eq!(ids, [&expected["Nodes"][0]["ID"]], "{name}: the node is the one that it was");
    let ended = cluster.get(0, "/v1/job/ends/allocations").await.unwrap();
    let complete = |alloc: &Value| alloc["ClientStatus"] == "complete";
    assert!(ended.as_array().unwrap().iter().all(complete), "{name}: what has ended is not begun again");
    assert_eq!(ended.as_array().unwrap().len(), 2, "{name}");
    // The cluster accepts new work.
    cluster.put(0, "/v1/jobs", &raw_exec("newer", "batch", 1, "/bin/true", &[])).await.unwrap();
    eventually(&format!("{name}: new work is done"), || async {
        let job = cluster.get(0, "/v1/job/newer").await.map_err(|error| error.to_string())?;
        if job["Status"] == "dead" { Ok(()) } else { Err(cluster.log(client)) }
    })
    .await;
    if expected.get(third::MARK).is_some() {
        third::check(&cluster).await;
    }
    if has_later_contents {
        later::check(&mut cluster).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_of_every_release_opens() {
    if is_asked_to_write() {
        write::write().await;
    }
    let mut count = 0;
    let all = fs::read_dir(fixtures()).unwrap().map(|entry| entry.unwrap().path());
    for fixture in all.filter(|path| path.file_name().unwrap().to_string_lossy().starts_with("data-")) {
        open(&fixture).await;
        count += 1;
    }
    assert!(count > 0, "there is no fixture");
}

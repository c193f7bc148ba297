//! Dynamic host volumes and their effect on placement.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::job::raw_exec;

use crate::setups::servers::{attempt, succeeds};
use crate::setups::tasks::{self, until};

/// Runs `volume VERB` on a file with these lines and returns the volume.
async fn volume(cluster: &Cluster, verb: &str, name: &str, lines: &str) -> Result<Value, String> {
    let file = format!("{}/volume.hcl", cluster.dir().display());
    fs::write(&file, format!("type = \"host\"\nname = \"{name}\"\n{lines}\n")).unwrap();
    let said = attempt(cluster, 0, &["volume", verb, "-detach", &file])?;
    let id = said.split_whitespace().last().unwrap();
    Ok(cluster.get(0, &format!("/v1/volume/host/{id}?namespace=*")).await.unwrap())
}

async fn run(cluster: &Cluster, job: &str, count: u64, mut request: Value) {
    let mut body = raw_exec(job, "service", count, "/bin/sleep", &["600"]);
    request["Type"] = json!("host");
    body["Job"]["TaskGroups"][0]["Volumes"] = json!({ "v": request });
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
}

/// Waits for `count` running allocations and returns their nodes, ordered by allocation name.
async fn nodes(cluster: &Cluster, job: &str, count: usize) -> Vec<Value> {
    let path = format!("/v1/allocations?filter=JobID==\"{job}\" and ClientStatus==running");
    let found = until(cluster, &path, |all| all.as_array().unwrap().len() == count).await;
    let mut allocs = found.as_array().unwrap().clone();
    allocs.sort_by_key(|alloc| alloc["Name"].to_string());
    allocs.iter().map(|alloc| alloc["NodeID"].clone()).collect()
}

async fn unplaced(cluster: &Cluster, job: &str, why: &str) {
    until(cluster, &format!("/v1/job/{job}/evaluations"), |evals| evals.to_string().contains(why)).await;
}

#[tokio::test]
async fn a_volume_outlives_its_agent_and_is_deleted_only_when_unused() {
    let mut cluster = tasks::cluster(1).await;
    run(&cluster, "db", 1, json!({ "Source": "data" })).await;
    unplaced(&cluster, "db", "missing compatible host volumes").await;
    let made = volume(&cluster, "create", "data", "parameters { mode = \"0750\" }").await.unwrap();
    let path = Path::new(made["HostPath"].as_str().unwrap());
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o750);
    nodes(&cluster, "db", 1).await;
    assert!(
        volume(&cluster, "create", "data", "").await.unwrap_err().contains("1 nodes had existing volume")
    );

    cluster.kill(1).unwrap();
    let plugin = cluster.data_dir(1).join("host_volume_plugins/own");
    fs::create_dir(plugin.parent().unwrap()).unwrap();
    fs::copy(concat!(env!("CARGO_MANIFEST_DIR"), "/suites/volumes/volume-plugin"), plugin).unwrap();
    cluster.spawn(1).unwrap();
    let node = format!("/v1/node/{}", made["NodeID"].as_str().unwrap());
    until(&cluster, &node, |node| node["Attributes"]["plugins.host_volume.own.version"] == "1.0.0").await;
    let own = volume(&cluster, "create", "own", "plugin_id = \"own\"\ncapacity_min = \"1MB\"").await.unwrap();
    assert_eq!(own["CapacityBytes"], 1_000_000);
    let lines = format!("node_id = {}\nhost_path = {}", made["NodeID"], own["HostPath"]);
    volume(&cluster, "register", "same", &lines).await.unwrap();

    let delete = |name| attempt(&cluster, 0, &["volume", "delete", "-y", "-type", "host", name]);
    for (name, stays) in [("same", true), ("own", false)] {
        delete(name).unwrap();
        assert_eq!(Path::new(own["HostPath"].as_str().unwrap()).exists(), stays);
    }
    assert!(succeeds(&cluster, 0, &["volume", "status", "data"]).contains("running"));
    assert!(delete("data").unwrap_err().contains("in use by allocations"));
    cluster.delete(0, "/v1/job/db").await.unwrap();
    nodes(&cluster, "db", 0).await;
    delete("data").unwrap();
    assert!(!path.exists());
}

#[tokio::test]
async fn volumes_constrain_placement() {
    let mut cluster = tasks::cluster(1).await;
    cluster.add_client("").unwrap();
    cluster.await_ready_nodes(2).await.unwrap();
    let create = async |name, lines| volume(&cluster, "create", name, lines).await.unwrap()["NodeID"].clone();

    let homes = [create("shard[0]", "").await, create("shard[1]", "").await];
    assert_ne!(homes[0], homes[1]);
    run(&cluster, "shards", 2, json!({ "Source": "shard", "PerAlloc": true })).await;
    assert_eq!(nodes(&cluster, "shards", 2).await, homes);

    create(
        "one",
        "capability {\naccess_mode = \"single-node-single-writer\"\nattachment_mode = \"file-system\"\n}",
    )
    .await;
    for (job, count) in [("writers", 2), ("rival", 1)] {
        run(&cluster, job, count, json!({ "Source": "one" })).await;
        unplaced(&cluster, job, "has its one writer").await;
    }
    nodes(&cluster, "writers", 1).await;
    cluster.delete(0, "/v1/job/writers").await.unwrap();
    nodes(&cluster, "rival", 1).await;

    succeeds(&cluster, 0, &["namespace", "apply", "other"]);
    create("theirs", "namespace = \"other\"").await;
    run(&cluster, "foreign", 1, json!({ "Source": "theirs" })).await;
    unplaced(&cluster, "foreign", "missing compatible host volumes").await;

    assert_ne!(create("state", "").await, create("state", "").await);
    run(&cluster, "sticky", 1, json!({ "Source": "state", "Sticky": true })).await;
    let home = nodes(&cluster, "sticky", 1).await;
    let id = home[0].as_str().unwrap();
    succeeds(&cluster, 0, &["node", "drain", "-enable", "-force", "-yes", "-detach", id]);
    unplaced(&cluster, "sticky", "sticky host volume state is on node").await;
    nodes(&cluster, "sticky", 0).await;
    succeeds(&cluster, 0, &["system", "gc"]);
    succeeds(&cluster, 0, &["node", "drain", "-disable", "-yes", id]);
    assert_eq!(nodes(&cluster, "sticky", 1).await, home);
    a_deleted_claim_frees_the_replacement(&cluster, id).await;
}

async fn a_deleted_claim_frees_the_replacement(cluster: &Cluster, home: &str) {
    let claims = async |query: &str| -> Value {
        cluster.get(0, &format!("/v1/volumes/claims?{query}")).await.unwrap()
    };
    let first = claims("job_id=sticky&filter=VolumeName==state").await;
    assert_eq!(first.as_array().unwrap().len(), 1);
    for query in ["job_id=other", "task_group=other", "volume_name=other", "namespace=other"] {
        assert_eq!(claims(query).await, json!([]));
    }
    let backup = cluster.dir().join("claims.snap").display().to_string();
    succeeds(cluster, 0, &["operator", "snapshot", "save", &backup]);
    succeeds(cluster, 0, &["node", "drain", "-enable", "-force", "-yes", "-detach", home]);
    nodes(cluster, "sticky", 0).await;
    let path = format!("/v1/volumes/claim/{}", first[0]["ID"].as_str().unwrap());
    succeeds(cluster, 0, &["operator", "api", "-X", "DELETE", &path]);
    assert_ne!(nodes(cluster, "sticky", 1).await[0], home);
    let second = claims("").await;
    assert!(
        second.as_array().unwrap().len() == 1 && second[0]["VolumeID"] != first[0]["VolumeID"],
        "{second}"
    );
    succeeds(cluster, 0, &["operator", "snapshot", "restore", &backup]);
    until(cluster, "/v1/volumes/claims", |now| {
        now[1].is_null() && now[0]["VolumeID"] == second[0]["VolumeID"]
    })
    .await;
    succeeds(cluster, 0, &["job", "stop", "-purge", "-detach", "sticky"]);
    assert_eq!(claims("").await, json!([]));
}

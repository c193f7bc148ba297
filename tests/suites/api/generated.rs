//! The checks in `tests/api`, which walk the OpenAPI document and so cover a new route or field without naming it.

use std::process::Command;

use require::require;
use tests::cluster::Cluster;
use tests::csi::Storage;

use crate::setups::tasks;
use tests::bin;

async fn check(name: &str) {
    if !require("python3", Command::new("python3").arg("--version").output().is_ok()) {
        return;
    }
    let mut cluster = Cluster::start(bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
    let root = cluster.bootstrap_acls().await.unwrap();
    cluster.add_client("").unwrap();
    let storage = Storage::new(cluster.dir(), env!("CARGO_BIN_EXE_csi-plugin").as_ref()).unwrap();
    cluster.put(0, "/v1/jobs", &storage.plugin_job("team", "monolith")).await.unwrap();
    tasks::until(&cluster, "/v1/plugin/csi/team", |found| found["NodesHealthy"] == 1).await;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/api/run.py");
    let status =
        Command::new("python3").args(["-B", script, name, &cluster.address(0), &root]).status().unwrap();
    assert!(status.success(), "{name} has found the faults above");
}

#[tokio::test]
async fn a_watcher_misses_nothing_and_does_not_spin() {
    check("watchers").await;
}

#[tokio::test]
async fn pages_are_the_list() {
    check("pages").await;
}

#[tokio::test]
async fn what_is_written_is_read_back() {
    check("read_back").await;
}

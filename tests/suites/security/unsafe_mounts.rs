//! A node on which a task could swap the source of a container's mount says so, and under ACLs takes no new container.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use crate::nodes::hosts::can;
use crate::setups::site::Site;

/// The engine does not see the mounts of an agent under this command.
const APART: &str = "unshare --mount --propagation private";
const WITHOUT_MOUNTS: &str = "setpriv --bounding-set -sys_admin";
const ACCEPTANCE: &str = "client { accept_mount_swap_risk = true }\n";

/// Restarts the node's agent under a wrapper, with or without the operator's acceptance.
async fn restart(site: &mut Site, wrapper: &str, accepts: bool) {
    site.cluster.stop(1).await.unwrap();
    site.write("wrapped", &format!("#!/bin/sh\nexec {wrapper} {} \"$@\"\n", tests::bin().display()));
    fs::set_permissions(site.file("wrapped"), fs::Permissions::from_mode(0o755)).unwrap();
    site.cluster.set_program(1, site.file("wrapped").as_ref());
    let config = site.cluster.config("client1");
    let text = fs::read_to_string(&config).unwrap().replace(ACCEPTANCE, "");
    fs::write(config, text + if accepts { ACCEPTANCE } else { "" }).unwrap();
    site.cluster.spawn(1).unwrap();
}

/// Waits until that list of `operator attention` has the kind, and returns the reason.
async fn listed(site: &Site, list: &str, kind: &str) -> String {
    let reason = |all: &Value| {
        let item = all[list].as_array()?.iter().find(|item| item["Kind"] == kind)?;
        item["Reason"].as_str().map(str::to_owned)
    };
    reason(&site.cluster.until(0, "/v1/operator/attention", |all| reason(all).is_some()).await).unwrap()
}

/// The agent's probe imports this image if it has to ask the engine.
async fn run_container(site: &Site, id: &str) {
    let mut job = tests::job::raw_exec(id, "service", 1, "", &[]);
    let task = &mut job["Job"]["TaskGroups"][0]["Tasks"][0];
    (task["Driver"], task["KillSignal"]) = (json!("docker"), json!("SIGKILL"));
    task["Config"] = json!({ "image": "drover/pause:1", "network_mode": "none" });
    site.put("/v1/jobs", job).await;
}

async fn until_alloc(site: &Site, job: &str, holds: impl Fn(&Value) -> bool) -> Value {
    site.cluster.until(0, &format!("/v1/job/{job}/allocations"), |all| holds(&all[0])).await[0].clone()
}

async fn stop_container(site: &Site, id: &str) {
    site.cluster.delete(0, &format!("/v1/job/{id}")).await.unwrap();
    until_alloc(site, id, |alloc| alloc["ClientStatus"] == "complete").await;
}

#[tokio::test]
async fn under_acls_the_node_takes_no_new_container_until_its_operator_accepts_the_risk() {
    if !can(&format!("docker info && {APART} true")) {
        return;
    }
    let mut site = Site::with_acls().await;
    site.cluster.add_client("").unwrap();
    site.cluster.await_ready_nodes(1).await.unwrap();
    assert_eq!(site.get("/v1/operator/attention").await["Items"], json!([]));
    restart(&mut site, APART, false).await;
    let reason = listed(&site, "Items", "containers refused").await;
    assert!(
        reason.contains("does not see the agent's mounts") && reason.contains("accept_mount_swap_risk"),
        "{reason}"
    );
    run_container(&site, "first").await;
    let is_refused = |explanation: &Value| explanation.to_string().contains("takes no new containers");
    site.cluster.until(0, "/v1/job/first/explain", is_refused).await;

    restart(&mut site, APART, true).await;
    let first = until_alloc(&site, "first", |alloc| alloc["ClientStatus"] == "running").await;
    restart(&mut site, APART, false).await;
    listed(&site, "Items", "containers refused").await;
    run_container(&site, "second").await;
    site.cluster.until(0, "/v1/job/second/explain", is_refused).await;
    let restart = format!("/v1/client/allocation/{}/restart", first["ID"].as_str().unwrap());
    tests::eventually::eventually("a restart", async || site.cluster.put(0, &restart, &json!({})).await)
        .await;
    let has_restarted = |task: &Value| task["Restarts"] == 1 && task["State"] == "running";
    until_alloc(&site, "first", |alloc| {
        alloc["ID"] == first["ID"] && has_restarted(&alloc["TaskStates"]["main"])
    })
    .await;
    stop_container(&site, "first").await;
}

#[tokio::test]
async fn without_acls_the_node_only_warns() {
    if !can(&format!("docker info && {APART} true && {WITHOUT_MOUNTS} true")) {
        return;
    }
    let mut site = Site::start(1).await;
    restart(&mut site, APART, false).await;
    listed(&site, "Warnings", "mounts unsafe").await;
    restart(&mut site, WITHOUT_MOUNTS, false).await;
    site.cluster
        .until(0, "/v1/operator/attention", |all| all["Warnings"].to_string().contains("may not mount"))
        .await;
    run_container(&site, "first").await;
    until_alloc(&site, "first", |alloc| alloc["ClientStatus"] == "running").await;
    stop_container(&site, "first").await;
}

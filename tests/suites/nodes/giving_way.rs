//! A part that half works gives way to one that works.

use std::fs;

use serde_json::json;
use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::node_bad_days::Disk;
use crate::setups::job_file::{CHECK, service};
use crate::setups::site::Site;

#[tokio::test]
async fn a_leader_with_a_full_disk_hands_over() {
    let mut cluster = Cluster::prepare(tests::bin(), &std::env::temp_dir(), 3).unwrap();
    let disks: Option<Vec<_>> = (0..3).map(|server| Disk::at(cluster.data_dir(server))).collect();
    let Some(disks) = disks else { return };
    (0..3).for_each(|server| cluster.spawn(server).unwrap());
    cluster.await_formed().await;
    let full = cluster.leader().await.unwrap();
    assert!(fs::write(disks[full].0.join("filler"), vec![1; 100 << 20]).is_err());
    let leader = eventually("another leader", async || {
        cluster.leader_now().await.filter(|leader| *leader != full).ok_or("none")
    })
    .await;
    cluster.put(leader, "/v1/namespace", &json!({ "Name": "after" })).await.unwrap();
}

#[tokio::test]
async fn an_agent_without_a_leader_repeats_services_as_stale_and_no_keys() {
    let mut site = Site::start(1).await;
    let port = tests::reserve::free_ports(1).unwrap()[0];
    site.cluster.restart_with(1, &format!("discovery {{ consul_port = {port} }}")).await.unwrap();
    site.put("/v1/var/a", json!({ "Items": { "b": "c" } })).await;
    site.run(&service("web").with(CHECK)).await;
    let client = site.cluster.client().clone();
    let read = |path: &str| client.get(format!("http://127.0.0.1:{port}/v1/{path}")).send();
    let service_with = async |known_leader: &str| {
        let answer = read("health/service/x").await?.error_for_status()?;
        anyhow::ensure!(answer.headers()["x-consul-knownleader"] == known_leader);
        anyhow::ensure!(answer.text().await?.contains("critical"));
        Ok(())
    };
    eventually("the service", || service_with("true")).await;
    assert_eq!(read("kv/a/b").await.unwrap().status(), 200);

    site.cluster.kill(0).unwrap();
    service_with("false").await.unwrap();
    for path in ["kv/a/b", "health/service/x?consistent", "health/service/unasked"] {
        assert_eq!(read(path).await.unwrap().status(), 500, "{path}");
    }
    let began = std::time::Instant::now();
    assert_eq!(read("health/service/x?index=99999&wait=200ms").await.unwrap().status(), 200);
    assert!(began.elapsed().as_millis() >= 200, "a blocking query has not waited");
    site.cluster.spawn(0).unwrap();
    eventually("a fresh answer", || service_with("true")).await;
}

#[tokio::test]
async fn a_command_goes_past_an_agent_that_cannot_write_its_audit_log() {
    let mut site = Site::start(1).await;
    let audit = site.cluster.data_dir(1).join("audit");
    fs::create_dir_all(&audit).unwrap();
    std::os::unix::fs::symlink("/dev/full", audit.join("audit.log")).unwrap();
    site.cluster.restart_with(1, "audit { enabled = true }").await.unwrap();
    let [working, full] = [0, 1].map(|agent| site.cluster.address(agent));
    eventually("the refusal", async || {
        let (_, said) = site.command(&format!("namespace apply -address {full} new")).await;
        said.contains("was not carried out").then_some(()).ok_or(said)
    })
    .await;
    site.prints(&format!("namespace apply -address {full},{working} new"), 0, "").await;
}

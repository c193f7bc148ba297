//! A backup brings back a cluster whose servers are all lost.

use serde_json::json;
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;

use crate::setups::servers::{attempt, succeeds};
use crate::setups::tasks::{self, processes};

pub(super) async fn lose_the_server(cluster: &mut Cluster) {
    cluster.kill(0).unwrap();
    cluster.wipe(0).unwrap();
    cluster.spawn(0).unwrap();
    cluster.leader().await.unwrap();
}

#[tokio::test]
async fn agents_rejoin_with_their_tasks() {
    let mut cluster = tasks::cluster(1).await;
    tasks::run(&cluster, "kept").await;
    tasks::run(&cluster, "stopped").await;
    let file = format!("{}/backup.snap", cluster.dir().display());
    succeeds(&cluster, 0, &["operator", "snapshot", "save", &file]);
    cluster.delete(0, "/v1/job/stopped").await.unwrap();
    tasks::until(&cluster, "/v1/job/stopped/allocations", |all| all[0]["ClientStatus"] == "complete").await;
    cluster.add_client("node_pool = \"late\"\n").unwrap();
    cluster.await_ready_nodes(2).await.unwrap();
    // The second restore takes over what the first one has started.
    for later in ["later1", "later2"] {
        tasks::run(&cluster, later).await;
        lose_the_server(&mut cluster).await;
        let advised =
            async || cluster.log(1).contains("drover operator snapshot restore").then_some(()).ok_or(());
        eventually("the refused agent says what to do", advised).await;
        succeeds(&cluster, 0, &["operator", "snapshot", "restore", &file]);
        cluster.await_ready_nodes(2).await.unwrap();
        processes(&cluster, later, &[false]).await;
        processes(&cluster, "stopped", &[false, true]).await;
        processes(&cluster, "kept", &[true]).await;
    }
}

#[tokio::test]
async fn variables_come_back_with_the_operators_key() {
    let mut cluster = tasks::cluster(1).await;
    cluster.put(0, "/v1/var/db", &json!({ "Items": { "password": "hunter2" } })).await.unwrap();
    let [file, key, other] = ["backup.snap", "drover/snapshot.key", "other.key"]
        .map(|name| format!("{}/{name}", cluster.dir().display()));
    // Through the client agent, which passes the key on.
    assert!(succeeds(&cluster, 1, &["operator", "snapshot", "save", &file]).contains(&key));
    assert!(!String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("data_key"));
    lose_the_server(&mut cluster).await;
    let restore = |flags: &[&str]| {
        attempt(&cluster, 0, &[&["operator", "snapshot", "restore"], flags, &[&file]].concat())
    };
    std::fs::write(&other, "x".repeat(40)).unwrap();
    assert!(restore(&["-key-file", &other]).unwrap_err().contains("saved with another key"));
    assert_eq!(cluster.get(0, "/v1/vars").await.unwrap(), json!([]));
    assert!(restore(&["-no-key"]).unwrap_err().contains("1 of its variables cannot be read"));
    assert!(cluster.get(0, "/v1/var/db").await.is_err());
    // As an editor on Windows saves it.
    std::fs::write(&key, format!("\u{feff}{}\r\n", std::fs::read_to_string(&key).unwrap().trim())).unwrap();
    assert!(restore(&[]).unwrap().contains(&key));
    assert_eq!(cluster.get(0, "/v1/var/db").await.unwrap()["Items"]["password"], "hunter2");
}

#[tokio::test]
async fn clients_that_send_no_key_use_the_servers_key() {
    let key = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&key, "k".repeat(40) + "\n").unwrap();
    let setup = Setup { server_lines: format!("snapshot_key_file = {:?}\n", key.path()), ..Setup::default() };
    let mut cluster = Cluster::start_with(tests::bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    cluster.put(0, "/v1/var/db", &json!({ "Items": { "password": "hunter2" } })).await.unwrap();
    let url = format!("{}/v1/operator/snapshot", cluster.address(0));
    let backup = reqwest::get(&url).await.unwrap().bytes().await.unwrap();
    lose_the_server(&mut cluster).await;
    reqwest::Client::new().put(url).body(backup).send().await.unwrap().error_for_status().unwrap();
    assert_eq!(cluster.get(0, "/v1/var/db").await.unwrap()["Items"]["password"], "hunter2");
}

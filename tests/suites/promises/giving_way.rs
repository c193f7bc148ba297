//! A part that half works gives way to one that works.

use std::fs;

use serde_json::json;
use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::node_bad_days::Disk;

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

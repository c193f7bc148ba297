//! With `leave_on_terminate`, a server that is stopped is no member until its next start.

use serde_json::json;
use tests::cluster::Cluster;
use tests::eventually::eventually;

use tests::bin;

async fn until_voters(cluster: &Cluster, asked: usize, count: usize) {
    eventually(&format!("{count} voters"), async || {
        let found = cluster.get(asked, "/v1/operator/raft/configuration").await.unwrap_or_default();
        let servers = found["Servers"].as_array().cloned().unwrap_or_default();
        (servers.len() == count && servers.iter().all(|one| one["Voter"] == true)).then_some(()).ok_or(found)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn servers_leave_one_by_one_and_join_again() {
    let mut cluster = Cluster::start(bin(), &std::env::temp_dir(), 3, 0).await.unwrap();
    for number in 0..3 {
        cluster.restart_with(number, "leave_on_terminate = true").await.unwrap();
        until_voters(&cluster, number, 3).await;
    }
    let leader = cluster.leader().await.unwrap();
    let (second, last) = ((leader + 1) % 3, (leader + 2) % 3);
    for (leaving, voters) in [(leader, 2), (second, 1)] {
        cluster.stop(leaving).await.unwrap();
        until_voters(&cluster, last, voters).await;
    }
    let items = json!({ "Items": { "k": "v" } });
    eventually("a write to the only server", || cluster.put(last, "/v1/var/alone", &items)).await;
    cluster.stop(last).await.unwrap();
    assert!(cluster.log(last).contains("the last voter cannot be removed"));
    (0..3).for_each(|number| cluster.spawn(number).unwrap());
    until_voters(&cluster, leader, 3).await;
    eventually("the write on a server that had left", || cluster.get(second, "/v1/var/alone?stale")).await;
}

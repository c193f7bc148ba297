//! A new cluster has the newest feature level from its first write on, and an older member holds the level back.

mod older;

use model::FeatureLevel;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;

use self::older::{Older, Release};
use crate::setups::servers::succeeds;
use tests::bin;

/// A job that level 0 would accept and not honour.
pub(crate) fn never_replaced(id: &str) -> Value {
    let mut body = unplaceable(id);
    body["Job"]["TaskGroups"][0]["Disconnect"] = json!({ "Replace": false });
    body
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_has_the_newest_level_for_its_first_write() {
    let mut cluster = Cluster::prepare(bin(), &std::env::temp_dir(), 3).unwrap();
    for server in 0..3 {
        cluster.spawn(server).unwrap();
    }
    // The write arrives before there is a leader.
    eventually("the first write", async || {
        let written = cluster.put(0, "/v1/jobs", &never_replaced("first")).await;
        assert!(!format!("{written:?}").contains("feature level"), "{written:?}");
        written
    })
    .await;
    let leader = cluster.leader().await.unwrap();
    let level = FeatureLevel::KNOWN.to_string();
    let shown = succeeds(&cluster, leader, &["agent-info"]);
    for name in ["cluster", "server0.global", "server1.global", "server2.global"] {
        assert!(shown.contains(&format!("{name} = {level}")), "{shown}");
    }
    eventually("a line in the log", async || {
        let mut logs = (0..3).map(|server| cluster.log(server));
        logs.find(|log| log.contains("raised the cluster's feature level")).ok_or("not logged")
    })
    .await;
}

/// Waits until a write is refused with `sentence`. It may fail while no server leads, but must not succeed.
async fn refused(cluster: &Cluster, path: &str, body: &Value, sentence: &str) {
    eventually(sentence, async || {
        let error = cluster.put(0, path, body).await.unwrap_err().to_string();
        if error.contains(sentence) { Ok(()) } else { Err(error) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_an_older_member_lacks_is_refused_until_it_is_upgraded() {
    let mut cluster = Cluster::prepare(bin(), &std::env::temp_dir(), 3).unwrap();
    for server in 0..2 {
        cluster.spawn(server).unwrap();
    }
    let (quota, job) = (json!({ "Name": "small" }), never_replaced("kept"));

    let first = Older::start(&cluster, 2, Release::First).await;
    refused(&cluster, "/v1/quota", &quota, "a change of quotas; upgrade these servers first: server2").await;
    first.stop().await;

    let second = Older::start(&cluster, 2, Release::Second).await;
    eventually("a write of the second release", || cluster.put(0, "/v1/quota", &quota)).await;
    let sentence =
        "needs feature level 1, and the cluster is at level 0; upgrade these servers first: server2";
    refused(&cluster, "/v1/jobs", &job, sentence).await;
    let claims = json!({ "Name": "a", "RequiredExtraClaims": { "a": "b" } });
    refused(&cluster, "/v1/namespace/a", &claims, "needs feature level 5").await;
    let heartbeat = json!({ "HeartbeatURL": cluster.address(0) + "/v1/status/leader" });
    refused(&cluster, "/v1/operator/notifications", &heartbeat, "needs feature level 8").await;
    second.stop().await;

    cluster.spawn(2).unwrap();
    eventually("the job after the upgrade", || cluster.put(0, "/v1/jobs", &job)).await;
}

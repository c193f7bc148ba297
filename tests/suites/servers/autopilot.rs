//! Autopilot removes a dead server, which can rejoin later.

use serde_json::json;
use tests::cluster::Cluster;
use tests::job::unplaceable;

use crate::setups::servers::{id_of, servers, succeeds, voters};

/// Makes autopilot treat servers as dead after two seconds.
fn shorten_dead_server_timeout(cluster: &Cluster) {
    let flags = ["-cleanup-dead-servers=true", "-server-stabilization-time=2s"];
    succeeds(cluster, 0, &[&["operator", "autopilot", "set-config"], &flags[..]].concat());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_server_is_removed_and_can_rejoin() {
    let mut cluster = servers(3).await;
    cluster.add_server().unwrap();
    let before = voters(&cluster, &[0, 1, 2, 3]).await;
    shorten_dead_server_timeout(&cluster);
    let leader = cluster.leader().await.unwrap();
    let gone = (leader + 1) % 4;
    let left: Vec<usize> = (0..4).filter(|server| *server != gone).collect();
    cluster.kill(gone).unwrap();
    voters(&cluster, &left).await;
    cluster.put(leader, "/v1/jobs", &unplaceable("without")).await.unwrap();
    // Restart it with its old data, according to which it is still a member.
    cluster.spawn(gone).unwrap();
    let after = voters(&cluster, &[0, 1, 2, 3]).await;
    assert_eq!(id_of(&after, gone), id_of(&before, gone));
    tests::eventually::eventually("what was written without it", || async {
        cluster.get(gone, "/v1/job/without?stale").await.map_err(|error| error.to_string())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_dead_server_of_three_stays_until_it_is_replaced() {
    let mut cluster = servers(3).await;
    shorten_dead_server_timeout(&cluster);
    let leader = cluster.leader().await.unwrap();
    let dead = (leader + 1) % 3;
    cluster.kill(dead).unwrap();
    let new = cluster.add_server().unwrap();
    let left: Vec<usize> = (0..=new).filter(|server| *server != dead).collect();
    voters(&cluster, &left).await;
    let said: String = left.iter().map(|server| cluster.log(*server)).collect();
    let position = |what: &str| said.find(what).unwrap_or_else(|| panic!("not in the log: {what}"));
    position("removing a dead server from the membership");
    let health = cluster.get(left[0], "/v1/operator/autopilot/health").await.unwrap();
    assert_eq!((&health["Healthy"], &health["FailureTolerance"]), (&json!(true), &json!(1)), "{health}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_server_needs_attention_as_unreachable() {
    let mut cluster = servers(3).await;
    let leader = cluster.leader().await.unwrap();
    cluster.kill((leader + 1) % 3).unwrap();
    tests::eventually::eventually("the dead server in the list", || async {
        let list = cluster.get(leader, "/v1/operator/attention").await.map_err(|error| error.to_string())?;
        if list["Items"][0]["Kind"] == "unreachable" { Ok(()) } else { Err(list.to_string()) }
    })
    .await;
}

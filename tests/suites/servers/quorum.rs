//! Temporary and permanent loss of the quorum.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;

use super::health::{gauge, unhealthy};
use crate::setups::servers::{id_of, servers, voters};
use crate::setups::tasks::{self, processes};
use tests::bin;

fn write_peers(cluster: &Cluster, server: usize, peers: &Value) {
    std::fs::write(cluster.data_dir(server).join("server/raft/peers.json"), peers.to_string()).unwrap();
}

async fn refuses_to_start(cluster: &mut Cluster, server: usize, why: &str) {
    cluster.spawn(server).unwrap();
    eventually(why, async || cluster.log(server).contains(why).then_some(()).ok_or(())).await;
    cluster.kill(server).unwrap();
}

#[tokio::test]
async fn a_leader_without_a_quorum_reports_it_and_marks_no_node_down() {
    let mut cluster = Cluster::start(bin(), &std::env::temp_dir(), 3, 1).await.unwrap();
    tasks::run(&cluster, "kept").await;
    let leader = cluster.leader().await.unwrap();
    let away: Vec<usize> = (0..4).filter(|agent| *agent != leader).collect();
    away.iter().for_each(|agent| cluster.kill(*agent).unwrap());
    unhealthy(&cluster, leader, "No cluster leader").await;
    // This request blocks for five seconds, which equals the node's timeout.
    assert!(cluster.get(leader, "/v1/status/leader").await.is_err());
    let autopilot = cluster.get(leader, "/v1/operator/autopilot/health").await.unwrap();
    assert_eq!((&autopilot["Healthy"], &autopilot["Leader"]), (&json!(false), &json!("")));
    assert_eq!(gauge(&cluster, leader, "nomad.raft.is_leader").await, 0.0);
    away.iter().for_each(|agent| cluster.spawn(*agent).unwrap());
    tasks::run(&cluster, "after").await;
    processes(&cluster, "kept", &[true]).await;
    assert!(!cluster.log(leader).contains("heartbeat missed"));
}

#[tokio::test]
async fn peers_json_recovers_one_survivor_and_keeps_lost_servers_out() {
    let mut cluster = tasks::cluster(3).await;
    tasks::run(&cluster, "kept").await;
    let id = id_of(&voters(&cluster, &[0, 1, 2]).await, 0);
    (0..3).for_each(|server| cluster.kill(server).unwrap());
    write_peers(&cluster, 0, &json!([{ "id": "1" }]));
    refuses_to_start(&mut cluster, 0, &format!("server0 (id {id}")).await;
    write_peers(&cluster, 0, &json!([{ "id": id, "address": cluster.reached_at()[0], "non_voter": false }]));
    cluster.spawn(0).unwrap();
    voters(&cluster, &[0]).await;
    tasks::run(&cluster, "after").await;
    refuses_to_start(&mut cluster, 1, "remove `server` from its data directory").await;
    for server in [1, 2] {
        cluster.wipe(server).unwrap();
        cluster.spawn(server).unwrap();
    }
    voters(&cluster, &[0, 1, 2]).await;
    cluster.kill(0).unwrap();
    cluster.spawn(0).unwrap();
    tasks::run(&cluster, "whole").await;
    voters(&cluster, &[0, 1, 2]).await;
    processes(&cluster, "kept", &[true]).await;
}

#[tokio::test]
async fn of_two_survivors_the_longer_log_wins() {
    let mut cluster = servers(3).await;
    voters(&cluster, &[0, 1, 2]).await;
    let leader = cluster.leader().await.unwrap();
    let (behind, ahead) = ((leader + 1) % 3, (leader + 2) % 3);
    eventually("a read", || cluster.get(behind, "/v1/jobs")).await;
    cluster.kill(behind).unwrap();
    let job = unplaceable("acknowledged");
    eventually("a registration", || cluster.put(leader, "/v1/jobs", &job)).await;
    (0..3).for_each(|server| cluster.kill(server).unwrap());
    let addresses = cluster.reached_at();
    for server in [behind, ahead] {
        write_peers(&cluster, server, &json!([addresses[behind], addresses[ahead]]));
        cluster.spawn(server).unwrap();
    }
    voters(&cluster, &[behind, ahead]).await;
    eventually("the job", || cluster.get(behind, "/v1/job/acknowledged")).await;
}

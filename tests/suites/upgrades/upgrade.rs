//! A cluster of the previous release is upgraded agent by agent while tasks run and deployments are under way.
//!
//! `DROVER_PREVIOUS` names the older program. `DROVER_UPGRADE_SEED` chooses the order of the agents and of the leaders.

mod stray_consul;
mod work;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use model::FeatureLevel;
use sha2::{Digest, Sha256};
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::invariant::{Promise, Verdict, replicas};
use tests::job::unplaceable;

use super::mixed::previous;
use crate::setups::servers::{attempt, id_of, logged, voters};
use crate::setups::tasks::until;
use tests::bin;

const SERVERS: usize = 3;
const CLIENTS: usize = 2;
/// The level of the previous release.
const PREVIOUS: FeatureLevel = FeatureLevel::OLDEST_SERVED;
/// Until this build has a level of its own, there is nothing that it could refuse to the previous release.
const HAS_NEW_LEVEL: bool = FeatureLevel::KNOWN.0 > PREVIOUS.0;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_work_survives_an_upgrade_in_any_order() {
    let Some(previous) = previous() else { return };
    let seed = std::env::var("DROVER_UPGRADE_SEED").unwrap_or_default();
    let order = shuffled(SERVERS + CLIENTS, &seed);
    println!("seed {seed:?}: the agents are upgraded in the order {order:?}");
    let setup = Setup { times: Times::USUAL, ..Setup::default() };
    let mut cluster =
        Cluster::start_with(&previous, &std::env::temp_dir(), SERVERS, CLIENTS, &setup).await.unwrap();
    let backup = backup_of_this_build(cluster.dir()).await;
    work::begin(&cluster).await;

    let mut older: BTreeSet<usize> = (0..SERVERS).collect();
    for (stage, agent) in order.into_iter().enumerate() {
        upgrade(&mut cluster, agent).await;
        older.remove(&agent);
        for leader in shuffled(SERVERS, &format!("{seed}/{stage}")) {
            lead(&cluster, leader).await;
            if HAS_NEW_LEVEL && !older.is_empty() {
                too_early(&cluster, leader, &older, &backup).await;
            }
            work::use_the_previous_features(&cluster, &format!("stage{stage}-leader{leader}")).await;
        }
        let level = if older.is_empty() { FeatureLevel::KNOWN } else { PREVIOUS };
        replicas_are_equal_at(&cluster, level).await;
        none_has_ended(&mut cluster);
    }

    work::finish(&cluster).await;
    replicas_are_equal_at(&cluster, FeatureLevel::KNOWN).await;
    none_has_ended(&mut cluster);
    if HAS_NEW_LEVEL {
        older_servers_stay_out(&mut cluster, &previous).await;
    }
}

/// The numbers below `count`, in an order that depends only on `seed`.
fn shuffled(count: usize, seed: &str) -> Vec<usize> {
    let mut numbers: Vec<usize> = (0..count).collect();
    numbers.sort_by_key(|number| <[u8; 32]>::from(Sha256::digest(format!("{seed} {number}"))));
    numbers
}

/// Saves the state of a new cluster, which has the newest level.
async fn backup_of_this_build(dir: &Path) -> PathBuf {
    let (cluster, file) = (crate::setups::servers::servers(1).await, dir.join("newer.snap"));
    cluster.put(0, "/v1/jobs", &unplaceable("saved")).await.unwrap();
    let backup = reqwest::get(format!("{}/v1/operator/snapshot", cluster.address(0))).await.unwrap();
    std::fs::write(&file, backup.error_for_status().unwrap().bytes().await.unwrap()).unwrap();
    file
}

/// Restarts an agent with this build, and waits until the cluster knows its level.
async fn upgrade(cluster: &mut Cluster, agent: usize) {
    cluster.stop(agent).await.unwrap();
    cluster.set_program(agent, bin());
    cluster.spawn(agent).unwrap();
    let level = FeatureLevel::KNOWN.to_string();
    if agent < SERVERS {
        return eventually("the server's level in the membership", async || {
            let levels = &cluster.get(agent, "/v1/agent/self").await?["stats"]["feature_levels"];
            anyhow::ensure!(levels[format!("server{agent}.global")] == level, "{levels}");
            Ok(())
        })
        .await;
    }
    let nodes = until(cluster, &format!("/v1/nodes?filter=Name==client{agent}"), |_| true).await;
    let path = format!("/v1/node/{}", nodes[0]["ID"].as_str().unwrap());
    until(cluster, &path, |node| node["Attributes"]["drover.feature_level"] == level).await;
}

async fn lead(cluster: &Cluster, server: usize) {
    let id = id_of(&voters(cluster, &[0, 1, 2]).await, server);
    eventually(&format!("server {server} leads"), async || match cluster.leader().await.unwrap() {
        leader if leader == server => Ok(()),
        leader => {
            Err(attempt(cluster, leader, &["operator", "raft", "transfer-leadership", "-peer-id", &id]))
        }
    })
    .await;
}

/// Tries what needs the new level while the servers in `older` lack it.
async fn too_early(cluster: &Cluster, leader: usize, older: &BTreeSet<usize>, backup: &Path) {
    let names: Vec<String> = older.iter().map(|server| format!("server{server}")).collect();
    let remedy =
        format!("the cluster is at level {PREVIOUS}; upgrade these servers first: {}", names.join(", "));
    let restore = ["operator", "snapshot", "restore", backup.to_str().unwrap()];
    let refusal = attempt(cluster, leader, &restore).unwrap_err();
    let unknown = format!("this program knows only level {PREVIOUS}");
    let expected = if older.contains(&leader) { &unknown } else { &remedy };
    assert!(refusal.contains(expected), "{refusal}");
    let refusal = attempt(cluster, leader, &["namespace", "apply", "-preempt-others", "early"]).unwrap_err();
    let expected = if older.contains(&leader) { "Upgrade them first" } else { &remedy };
    assert!(refusal.contains(expected), "{refusal}");
}

async fn replicas_are_equal_at(cluster: &Cluster, level: FeatureLevel) {
    eventually(&format!("equal replicas at level {level}"), async || {
        let verdict = Verdict::default();
        let saved = replicas::check(&verdict, &cluster.addresses()).await;
        assert_eq!(verdict.violations(), 0, "{:?}", verdict.of(Promise::ReplicaEquality).messages);
        let found = saved[0].state.feature_level();
        if found == level { Ok(()) } else { Err(found) }
    })
    .await;
}

fn none_has_ended(cluster: &mut Cluster) {
    for agent in 0..SERVERS + CLIENTS {
        assert_eq!(cluster.ended(agent), None, "agent {agent}");
    }
}

async fn older_servers_stay_out(cluster: &mut Cluster, previous: &Path) {
    // A new server runs the program that the cluster was started with.
    let late = cluster.add_server().unwrap();
    logged(cluster, late, &format!("server server{late} knows only level {PREVIOUS}; upgrade it")).await;
    voters(cluster, &[0, 1, 2]).await;

    // A member that is given the older program again ends at once, and leaves its data as they are.
    cluster.stop(2).await.unwrap();
    cluster.set_program(2, previous);
    cluster.spawn(2).unwrap();
    logged(cluster, 2, &format!("cannot be used: it needs feature level {}", FeatureLevel::KNOWN.0)).await;
    upgrade(cluster, 2).await;
    lead(cluster, 2).await;
}

//! What keeps living nodes up when the servers are in trouble.

use std::sync::atomic::Ordering;

use anyhow::ensure;
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::swarm::{Options, Swarm};

const AGENTS: usize = 20;

pub(super) async fn start(times: Times) -> (Cluster, Swarm) {
    let setup = Setup { times, ..Setup::default() };
    let cluster = Cluster::start_with(tests::bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    let swarm = Swarm::begin(Options { servers: cluster.reached_at(), agents: AGENTS, ..Options::default() });
    cluster.await_ready_nodes(AGENTS).await.unwrap();
    (cluster, swarm)
}

#[tokio::test]
async fn a_known_node_opens_a_session_without_a_write() {
    let (cluster, mut swarm) = start(Times::PATIENT).await;
    // The first key is the last thing that a new cluster writes by itself.
    eventually("the first root key", || async {
        ensure!(cluster.get(0, "/.well-known/jwks.json").await?["keys"][0].is_object());
        Ok(())
    })
    .await;
    let index =
        async || cluster.get(0, "/v1/agent/self").await.unwrap()["stats"]["raft"]["last_log_index"].take();
    let observations = swarm.observations();
    let sessions = || observations.counters.sessions.load(Ordering::Relaxed);
    let (before, opened) = (index().await, sessions());
    for number in 0..AGENTS {
        swarm.stop(number);
        swarm.start(number);
    }
    eventually("new sessions", || async {
        ensure!(sessions() >= opened + AGENTS as u64);
        Ok(())
    })
    .await;
    assert!(!before.is_null());
    assert_eq!(index().await, before);
}

#[tokio::test]
async fn a_leader_that_hears_no_node_says_so_and_marks_few_down() {
    let (cluster, swarm) = start(Times::WATCHFUL).await;
    (0..AGENTS).for_each(|number| swarm.set_silent(number, true));
    eventually("the first node marked down", || async {
        ensure!(cluster.nodes_marked_down() > 0);
        Ok(())
    })
    .await;
    assert!(cluster.log(0).contains("more than half of the nodes are silent"));
    (0..AGENTS).for_each(|number| swarm.set_silent(number, false));
    eventually("the end of the doubt", || async {
        ensure!(cluster.log(0).contains("without a limit again"));
        Ok(())
    })
    .await;
    cluster.await_ready_nodes(AGENTS).await.unwrap();
    assert!(cluster.nodes_marked_down() < AGENTS / 2, "{} were marked down", cluster.nodes_marked_down());
}

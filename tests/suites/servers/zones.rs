//! Redundancy zones on real servers. The simulation has the faults.

use tests::bin;
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;
use tests::job::unplaceable;

use crate::setups::servers::peers;
use crate::setups::servers::succeeds_eventually;

/// Waits until exactly these servers vote, of `members` in all.
async fn votes(cluster: &Cluster, members: usize, voters: &[usize]) {
    eventually(&format!("the voters {voters:?}"), async || {
        let peers = peers(cluster).await?;
        let votes =
            |number: &usize| peers.iter().any(|peer| peer.voter && peer.name == format!("server{number}"));
        let holds = peers.len() == members && (0..5).filter(votes).eq(voters.iter().copied());
        holds.then_some(()).ok_or(format!("{peers:?}"))
    })
    .await;
}

#[tokio::test]
async fn a_standby_takes_the_vote_of_its_zone_and_a_server_that_abstains_gets_none() {
    // The line closes the block `server`, and the rig closes the next one.
    let lines = |own: &str| format!("{own}\n}}\nautopilot {{\nenable_redundancy_zones = true\n");
    let setup = Setup { server_lines: lines(""), ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 2, 0, &setup).await.unwrap();
    let voter = cluster.add_server_with(&lines("redundancy_zone = \"east\"")).unwrap();
    votes(&cluster, 3, &[0, 1, voter]).await;
    let standby = cluster.add_server_with(&lines("redundancy_zone = \"east\"")).unwrap();
    let reader = cluster.add_server_with(&lines("non_voting_server = true")).unwrap();
    votes(&cluster, 5, &[0, 1, voter]).await;
    let job = unplaceable("through");
    eventually("a write through a server without a vote", || cluster.put(reader, "/v1/jobs", &job)).await;
    let shown = succeeds_eventually(&cluster, 0, &["server", "members", "-verbose"]).await;
    assert!(shown.contains("ap_zone=east") && shown.contains("nonvoter=1"), "{shown}");

    cluster.kill(voter).unwrap();
    // Autopilot then removes the dead server.
    votes(&cluster, 4, &[0, 1, standby]).await;
    cluster.spawn(voter).unwrap();
    votes(&cluster, 5, &[0, 1, standby]).await;
    succeeds_eventually(
        &cluster,
        0,
        &["operator", "autopilot", "set-config", "-enable-redundancy-zones=false"],
    )
    .await;
    votes(&cluster, 5, &[0, 1, voter, standby]).await;
}

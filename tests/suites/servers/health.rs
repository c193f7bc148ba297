//! Health, autopilot and the metrics show a server whose disk is full or hangs.

use serde_json::json;
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::host::{BadHosts, Disk};
use tests::job::unplaceable;

use crate::setups::tasks::until;
use tests::bin;

const AUTOPILOT: &str = "/v1/operator/autopilot/health";

/// Servers with disk and clock fault injection, addressed by their number.
pub(crate) fn on_bad_hosts(servers: usize) -> (Cluster, BadHosts) {
    let mut cluster = Cluster::prepare(bin(), &std::env::temp_dir(), servers).unwrap();
    let hosts = BadHosts::build(cluster.dir()).unwrap();
    for server in 0..servers {
        let env = hosts.environment(&server.to_string());
        cluster.spawn_with(server, &env.each_ref().map(|(name, value)| (*name, value.as_str()))).unwrap();
    }
    (cluster, hosts)
}

pub(crate) async fn unhealthy(cluster: &Cluster, server: usize, why: &str) {
    eventually(why, async || match cluster.get(server, "/v1/agent/health").await {
        Err(error) if error.to_string().contains(why) => Ok(()),
        other => Err(other),
    })
    .await;
}

pub(crate) async fn gauge(cluster: &Cluster, server: usize, name: &str) -> f64 {
    let metrics = cluster.get(server, "/v1/metrics").await.unwrap();
    let found = metrics["Gauges"].as_array().unwrap().iter().find(|gauge| gauge["Name"] == name);
    found.unwrap_or_else(|| panic!("no gauge {name}"))["Value"].as_f64().unwrap()
}

#[tokio::test]
async fn a_follower_that_cannot_write_is_unhealthy_until_it_can() {
    let (cluster, hosts) = on_bad_hosts(3);
    let well =
        || until(&cluster, AUTOPILOT, |health| health["Healthy"] == true && health["FailureTolerance"] == 1);
    for (disk, why) in [(Disk::IsFullAndCopies, "is full"), (Disk::Hangs, "entries behind")] {
        well().await;
        let leader = cluster.leader().await.unwrap();
        let ill = if leader == 2 { 1 } else { 2 };
        hosts.disk(&ill.to_string(), disk).unwrap();
        let job = unplaceable(&format!("{disk:?}"));
        eventually("a registration", || cluster.put(leader, "/v1/jobs", &job)).await;
        unhealthy(&cluster, ill, why).await;
        let health = until(&cluster, AUTOPILOT, |health| {
            let mut servers = health["Servers"].as_array().unwrap().iter();
            let newest = servers.clone().filter_map(|server| server["LastIndex"].as_u64()).max();
            servers.any(|server| {
                server["Name"] == format!("server{ill}.global")
                    && server["Healthy"] == false
                    && server["LastIndex"].as_u64() < newest
            })
        })
        .await;
        assert_eq!((&health["Healthy"], &health["FailureTolerance"]), (&json!(false), &json!(0)));
        assert_eq!(gauge(&cluster, 0, "nomad.nomad.autopilot.healthy").await, 0.0);
        hosts.heal(&ill.to_string()).unwrap();
    }
    well().await;
}

#[tokio::test]
async fn a_follower_answers_while_its_disk_hangs_on_a_root_key() {
    let (cluster, hosts) = on_bad_hosts(3);
    until(&cluster, AUTOPILOT, |health| health["FailureTolerance"] == 1).await;
    let leader = cluster.leader().await.unwrap();
    let ill = (leader + 1) % 3;
    hosts.disk(&ill.to_string(), Disk::Hangs).unwrap();
    let empty = json!({});
    for _ in 0..2 {
        eventually("a new key", || cluster.put(leader, "/v1/operator/keyring/rotate", &empty)).await;
    }
    eventually("an answer", || cluster.get(ill, "/v1/agent/self")).await;
    hosts.heal(&ill.to_string()).unwrap();
}

#[tokio::test]
async fn each_agent_serves_its_own_metrics() {
    let cluster = crate::setups::tasks::cluster(1).await;
    for (agent, own, foreign) in
        [(0, "nomad.raft.", "nomad.client.allocations."), (1, "nomad.client.allocations.", "nomad.raft.")]
    {
        let metrics = cluster.get(agent, "/v1/metrics").await.unwrap().to_string();
        assert!(metrics.contains(own) && !metrics.contains(foreign), "{metrics}");
    }
}

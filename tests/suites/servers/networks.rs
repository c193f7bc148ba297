//! Real agents on slow, far and cut links behind TCP proxies. `tests/networks` has the cases that need packets.

use std::time::Duration;

use serde_json::Value;
use tests::bin;
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::fault::proxy::{End, Link, Links};
use tests::job;

const SERVERS: usize = 3;
const HEALTH: &str = "/v1/operator/autopilot/health";

struct Site {
    cluster: Cluster,
    links: Links,
}

impl Site {
    async fn prepare(times: Times) -> Site {
        let (setup, dir) = (Setup { times, ..Setup::default() }, std::env::temp_dir());
        let (links, cluster) = Cluster::prepare_behind_proxies(bin(), &dir, SERVERS, setup).await.unwrap();
        Site { cluster, links }
    }

    fn spawn(&mut self, server: usize) {
        self.cluster.spawn(server).unwrap();
        self.links.assign(self.cluster.pid(server).unwrap(), End::Server(server));
    }

    /// Returns the leader, once all servers vote.
    async fn form(&mut self) -> usize {
        (0..SERVERS).for_each(|server| self.spawn(server));
        self.cluster.until(0, HEALTH, |health| health["FailureTolerance"] == 1).await;
        self.cluster.leader().await.unwrap()
    }

    /// Returns a follower that lacks the job `last`, and needs half a minute to get it.
    async fn fall_behind(&mut self, leader: usize) -> usize {
        let away = (leader + 1) % SERVERS;
        self.cluster.kill(away).unwrap();
        for name in ["first", "second", "third", "last"] {
            self.cluster.put(leader, "/v1/jobs", &job::of_size(name, 1_000_000)).await.unwrap();
        }
        self.links.slow(between(&[End::Server(away)], &[0, 1, 2]), 1);
        self.spawn(away);
        away
    }
}

/// Both directions between each of `ends` and each of the servers.
fn between(ends: &[End], servers: &[usize]) -> Vec<Link> {
    let pairs = ends.iter().flat_map(|end| servers.iter().map(|server| (*end, End::Server(*server))));
    pairs.flat_map(|(one, other)| [(one, other), (other, one)]).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn far_servers_on_slow_links_form_a_cluster_take_large_jobs_and_catch_up() {
    let mut site = Site::prepare(Times::USUAL).await;
    let all = between(&[0, 1, 2].map(End::Server), &[0, 1, 2]);
    site.links.delay(all.clone(), Duration::from_millis(100));
    site.links.slow(all, 5);
    let leader = site.form().await;
    let (away, near) = ((leader + 1) % SERVERS, (leader + 2) % SERVERS);
    let term = async |site: &Site| {
        site.cluster.get(leader, "/v1/agent/self").await.unwrap()["stats"]["raft"]["term"].clone()
    };
    let first_term = term(&site).await;

    site.cluster.kill(away).unwrap();
    site.cluster.put(near, "/v1/jobs", &job::of_size("large", 1_000_000)).await.unwrap();
    let of_away = |health: &Value| {
        let mut servers = health["Servers"].as_array().unwrap().iter();
        servers.find(|server| server["Name"] == format!("server{away}.global")).unwrap().clone()
    };
    let health =
        site.cluster.until(leader, HEALTH, |health| of_away(health)["Progress"] == "not gaining").await;
    assert!(of_away(&health)["Warning"].as_str().unwrap().contains("does not answer"), "{health}");
    assert!(of_away(&health)["EntriesBehind"].as_u64() > Some(0), "{health}");

    site.spawn(away);
    site.cluster.until(away, "/v1/jobs?stale", |jobs| jobs[0]["ID"] == "large").await;
    let health = site.cluster.until(leader, HEALTH, |health| of_away(health)["Progress"] == "current").await;
    assert_ne!(of_away(&health)["RoundTrip"], "0s", "{health}");
    assert_eq!(term(&site).await, first_term);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_leaves_a_leader_that_is_cut_off_and_a_followed_log_goes_on() {
    let times = Times { away_ms: 15_000, ..Times::USUAL };
    let mut site = Site::prepare(times).await;
    let leader = site.form().await;
    let rest = [(leader + 1) % SERVERS, (leader + 2) % SERVERS];
    site.links.cut(between(&[End::Clients], &rest));
    let node = site.cluster.add_client("").unwrap();
    site.links.assign(site.cluster.pid(node).unwrap(), End::Clients);
    let dir = tempfile::tempdir().unwrap();
    let moved = dir.path().join("moved");
    let script =
        format!("echo hello; until [ -e {moved:?} ]; do sleep 0.2; done; echo again; exec sleep 600");
    let talker = job::raw_exec("talker", "service", 1, "/bin/sh", &["-c", &script]);
    site.cluster.put(leader, "/v1/jobs", &talker).await.unwrap();
    let runs = |allocs: &Value| allocs[0]["ClientStatus"] == "running";
    let alloc = site.cluster.until(leader, "/v1/job/talker/allocations", runs).await[0]["ID"].clone();
    let logs = format!(
        "/v1/client/fs/logs/{}?task=main&type=stdout&follow=true&plain=true",
        alloc.as_str().unwrap()
    );
    let mut followed = site.cluster.client().get(site.cluster.address(leader) + &logs).send().await.unwrap();
    assert_eq!(followed.chunk().await.unwrap().unwrap(), "hello\n");

    let watch = site.cluster.address(leader) + "/v1/namespaces?index=1000000&wait=10m";
    let watch = tokio::spawn(site.cluster.client().get(watch).send());
    let events = site.cluster.address(leader) + "/v1/event/stream";
    let events = tokio::spawn(site.cluster.client().get(events).send().await.unwrap().text());
    site.cluster.until(leader, "/v1/job/talker/allocations", runs).await;

    site.links.heal();
    site.links.cut(between(&[End::Server(leader)], &rest));
    site.cluster.until(leader, "/v1/agent/self", |agent| agent["stats"]["nomad"]["leader"] == "false").await;
    let later = job::raw_exec("later", "service", 1, "/bin/sleep", &["600"]);
    eventually("a write without the old leader", || site.cluster.put(rest[0], "/v1/jobs", &later)).await;
    site.cluster.until(rest[0], "/v1/job/later/allocations", runs).await;

    let allocs = site.cluster.get(rest[0], "/v1/job/talker/allocations").await.unwrap();
    assert!(allocs[0]["ID"] == alloc && runs(&allocs) && allocs[1].is_null(), "{allocs}");
    assert_eq!(site.cluster.nodes_marked_down(), 0);
    assert_eq!(watch.await.unwrap().unwrap().text().await.unwrap(), "No cluster leader");
    eventually("the end of the event stream", async || {
        events.is_finished().then_some(()).ok_or("it is open")
    })
    .await;
    assert!(events.await.unwrap().unwrap().contains("JobRegistered"));
    std::fs::write(moved, "").unwrap();
    assert_eq!(followed.chunk().await.unwrap().unwrap(), "again\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_not_marked_down_while_its_inventory_is_on_its_way() {
    let mut site = Site::prepare(Times::USUAL).await;
    let leader = site.form().await;
    let node = site.cluster.add_client("").unwrap();
    site.links.assign(site.cluster.pid(node).unwrap(), End::Clients);
    let mut large = job::raw_exec("large", "service", 1, "/bin/sleep", &["600"]);
    let template = serde_json::json!({ "EmbeddedTmpl": "x".repeat(1_600_000), "DestPath": "local/x" });
    large["Job"]["TaskGroups"][0]["Tasks"][0]["Templates"] = Value::from([template]);
    site.cluster.put(leader, "/v1/jobs", &large).await.unwrap();
    site.cluster
        .until(leader, "/v1/job/large/allocations", |allocs| allocs[0]["ClientStatus"] == "running")
        .await;

    let (client, url) = (site.cluster.client(), site.cluster.address(leader) + "/v1/operator/snapshot");
    let backup = client.get(&url).send().await.unwrap().bytes().await.unwrap();
    site.links.slow(between(&[End::Clients], &[0, 1, 2]), 1);
    client.put(&url).body(backup).send().await.unwrap().error_for_status().unwrap();
    site.cluster
        .until(leader, "/v1/operator/snapshot/status", |status| status["AwaitedNodes"][0].is_null())
        .await;
    assert_eq!(site.cluster.nodes_marked_down(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_is_catching_up_passes_reads_to_the_leader() {
    let mut site = Site::prepare(Times::USUAL).await;
    let leader = site.form().await;
    let away = site.fall_behind(leader).await;
    site.cluster.until(away, "/v1/job/last/summary", |summary| summary["JobID"] == "last").await;
    let own = site.cluster.get(away, "/v1/job/last/summary?stale").await;
    assert!(own.is_err(), "the read has waited for the whole transfer: {own:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_is_too_far_behind_to_know_a_token_passes_its_requests_on() {
    let mut site = Site::prepare(Times::USUAL).await;
    site.form().await;
    for server in 0..SERVERS {
        site.cluster.restart_with(server, "acl { enabled = true }").await.unwrap();
        site.links.assign(site.cluster.pid(server).unwrap(), End::Server(server));
    }
    site.cluster.bootstrap_acls().await.unwrap();
    let leader = site.cluster.leader().await.unwrap();
    let away = site.fall_behind(leader).await;
    site.cluster.until(away, "/v1/acl/token/self", |token| token["Type"] == "management").await;
    site.cluster.until(away, "/v1/operator/raft/configuration", |raft| raft["Servers"][2].is_object()).await;
    let of_away = |server: &Value| server["EntriesBehind"].as_u64() > Some(0);
    site.cluster
        .until(away, HEALTH, |health| health["Servers"].as_array().unwrap().iter().any(of_away))
        .await;
}

//! Client agents that are down for longer than the heartbeat timeout keep their tasks.

use std::fs;

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::fault::process::{self, Signal};
use tests::job::raw_exec;

use crate::setups::cluster::allocs;
use tests::bin;

/// The client agent that is stopped, and the one that is frozen meanwhile.
const AWAY: usize = 1;
const SILENT: usize = 2;

/// A server with a long timeout for disconnected agents, and an agent with a service and a batch task. Each task start
/// appends a line to a file.
async fn busy() -> Cluster {
    let times = Times { away_ms: 120_000, ..Times::WATCHFUL };
    let setup = Setup { times, ..Setup::default() };
    let cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 1, &setup).await.unwrap();
    let dir = cluster.dir().display();
    let serve = format!("echo $$ >> {dir}/serving; exec sleep 600");
    cluster.put(0, "/v1/jobs", &raw_exec("web", "service", 1, "/bin/sh", &["-c", &serve])).await.unwrap();
    let work = format!("echo $$ >> {dir}/working; until [ -e {dir}/end ]; do sleep 0.05; done; exit 3");
    let mut batch = raw_exec("work", "batch", 1, "/bin/sh", &["-c", &work]);
    batch["Job"]["TaskGroups"][0]["RestartPolicy"] = json!({ "Attempts": 0, "Mode": "fail" });
    batch["Job"]["TaskGroups"][0]["ReschedulePolicy"] = json!({ "Attempts": 0, "Unlimited": false });
    cluster.put(0, "/v1/jobs", &batch).await.unwrap();
    allocs(&cluster, "web", "running", 1).await;
    allocs(&cluster, "work", "running", 1).await;
    eventually("both tasks at work", || async {
        if starts(&cluster, "serving") + starts(&cluster, "working") == 2 { Ok(()) } else { Err(()) }
    })
    .await;
    cluster
}

fn starts(cluster: &Cluster, file: &str) -> usize {
    fs::read_to_string(cluster.dir().join(file)).unwrap_or_default().lines().count()
}

/// Waits out the heartbeat timeout, by freezing another node until it is marked down.
async fn outlast_silence(cluster: &mut Cluster) {
    assert_eq!(cluster.add_client("").unwrap(), SILENT);
    cluster.await_ready_nodes(2).await.unwrap();
    // Until the leader hears of a node that it knows, that node has the long timeout. A second session is such a sign.
    let sessions = |cluster: &Cluster| cluster.log(0).matches("agent session opened").count();
    eventually("the first session", async || sessions(cluster) >= 2).await;
    let before = sessions(cluster);
    cluster.stop(SILENT).await.unwrap();
    cluster.spawn(SILENT).unwrap();
    eventually("the second session", async || sessions(cluster) > before).await;
    process::send(cluster.pid(SILENT).unwrap(), Signal::Stop).unwrap();
    let nodes = eventually("the silent node is down", || async {
        let nodes = cluster.get(0, "/v1/nodes").await.unwrap();
        if status(&nodes, SILENT) == "down" { Ok(nodes) } else { Err(nodes.to_string()) }
    })
    .await;
    assert_eq!(status(&nodes, AWAY), "ready", "a node whose agent was stopped is waited for");
}

fn status(nodes: &Value, client: usize) -> String {
    let name = format!("client{client}");
    let node = nodes.as_array().unwrap().iter().find(|node| node["Name"] == name.as_str());
    node.map(|node| node["Status"].as_str().unwrap().to_owned()).unwrap_or_default()
}

/// Checks that no task restarted and that the batch task's exit was reported once.
async fn nothing_ran_again(cluster: &Cluster) {
    let ended = allocs(cluster, "work", "failed", 1).await;
    let events = ended[0]["TaskStates"]["main"]["Events"].as_array().unwrap();
    assert!(events.iter().any(|event| event["Details"]["exit_code"] == "3"), "{events:?}");
    for job in ["web", "work"] {
        let all = cluster.get(0, &format!("/v1/job/{job}/allocations")).await.unwrap();
        assert_eq!(all.as_array().unwrap().len(), 1, "no replacement: {all}");
    }
    assert_eq!((starts(cluster, "serving"), starts(cluster, "working")), (1, 1));
    allocs(cluster, "web", "running", 1).await;
}

#[tokio::test]
async fn a_stopped_agent_keeps_its_tasks() {
    let mut cluster = busy().await;
    cluster.stop(AWAY).await.unwrap();
    outlast_silence(&mut cluster).await;
    cluster.spawn(AWAY).unwrap();
    fs::write(cluster.dir().join("end"), "").unwrap();
    nothing_ran_again(&cluster).await;
}

#[tokio::test]
async fn a_batch_task_that_ended_without_its_killed_agent_is_not_run_again() {
    let mut cluster = busy().await;
    cluster.kill(AWAY).unwrap();
    fs::write(cluster.dir().join("end"), "").unwrap();
    outlast_silence(&mut cluster).await;
    cluster.spawn(AWAY).unwrap();
    nothing_ran_again(&cluster).await;
}

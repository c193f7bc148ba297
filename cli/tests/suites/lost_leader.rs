//! Three servers and a node run a job and lose their leader.

use std::fs;

use serde_json::Value;
use tests::eventually::eventually;
use tests::job::raw_exec;

use super::{SERVERS, cluster};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_job_keeps_running_and_grows_after_the_leader_is_killed() {
    let mut cluster = cluster().await;
    // Each start of a task adds a line, so a restart shows whatever the servers report.
    let starts = cluster.dir().join("starts");
    let script = format!("echo $NOMAD_ALLOC_ID >> '{}'; exec sleep 3600", starts.display());
    let web = |count| raw_exec("web", "service", count, "/bin/sh", &["-c", &script]);
    let leader = cluster.leader().await.unwrap();
    let survivor = (leader + 1) % SERVERS;
    cluster.put(survivor, "/v1/jobs", &web(1)).await.unwrap();
    let allocs = cluster.until(survivor, "/v1/job/web/allocations", |all| running(all).len() == 1).await;
    let first = running(&allocs).remove(0);

    cluster.kill(leader).unwrap();
    assert_ne!(cluster.leader().await.unwrap(), leader);
    let larger = web(2);
    eventually("a write without the old leader", || cluster.put(survivor, "/v1/jobs", &larger)).await;
    let allocs = cluster.until(survivor, "/v1/job/web/allocations", |all| running(all).len() == 2).await;
    assert!(running(&allocs).contains(&first), "{allocs}");

    let started = eventually("the second task's line", async || {
        let lines = fs::read_to_string(&starts).unwrap_or_default();
        if running(&allocs).iter().all(|id| lines.contains(id)) { Ok(lines) } else { Err(lines) }
    });
    assert_eq!(started.await.lines().count(), 2, "a task was started twice");

    cluster.spawn(leader).unwrap();
    cluster.until(leader, "/v1/job/web?stale", |job| job["TaskGroups"][0]["Count"] == 2).await;
}

/// The ids of the allocations that run.
fn running(allocs: &Value) -> Vec<String> {
    let running = allocs.as_array().into_iter().flatten().filter(|alloc| alloc["ClientStatus"] == "running");
    running.map(|alloc| alloc["ID"].as_str().unwrap().to_owned()).collect()
}

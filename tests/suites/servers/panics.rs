//! A planted panic in each kind of task is seen, and the next job runs.

use serde_json::Value;
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::{bin, job};

const SERVER: usize = 0;
const NODE: usize = 1;

async fn start() -> Cluster {
    Cluster::start(bin(), &std::env::temp_dir(), 1, 1).await.unwrap()
}

fn restart(cluster: &mut Cluster, agent: usize, planted: &str) {
    cluster.kill(agent).unwrap();
    cluster.spawn_with(agent, &[("DROVER_PLANTED", planted)]).unwrap();
}

async fn submit(cluster: &Cluster, id: &str) {
    let job = job::raw_exec(id, "batch", 1, "/bin/true", &[]);
    eventually("a registration", || cluster.put(SERVER, "/v1/jobs", &job)).await;
}

async fn next_job_runs(cluster: &Cluster, id: &str) {
    submit(cluster, id).await;
    cluster
        .until(SERVER, &format!("/v1/job/{id}/allocations"), |all| all[0]["ClientStatus"] == "complete")
        .await;
}

#[tokio::test]
async fn a_panic_in_the_scheduler_fails_only_its_evaluation() {
    let mut cluster = start().await;
    restart(&mut cluster, SERVER, "scheduler-panics");
    // More than there are workers.
    for number in 0..33 {
        submit(&cluster, &format!("panic{number}")).await;
    }
    let says_why = |explanation: &Value| {
        explanation["Halted"].as_str().is_some_and(|why| why.contains("internal error (planted)"))
    };
    cluster.until(SERVER, "/v1/job/panic32/explain", says_why).await;
    cluster
        .put(SERVER, "/v1/job/panic32/scale", &serde_json::json!({"Count": 0, "Target": {"Group": "g"}}))
        .await
        .unwrap();
    let is_told = |explanation: &Value| explanation["Waits"].to_string().contains("internal error (planted)");
    cluster.until(SERVER, "/v1/job/panic32/explain", is_told).await;
    next_job_runs(&cluster, "next").await;
}

#[tokio::test]
async fn a_task_that_can_start_again_is_logged_and_counted_and_does() {
    let mut cluster = start().await;
    for (agent, task) in
        [(SERVER, "leadership"), (SERVER, "collection"), (SERVER, "node-reports"), (NODE, "driver-health")]
    {
        restart(&mut cluster, agent, &format!("panic-in-{task}"));
        let is_its = |counter: &Value| {
            counter["Name"] == "nomad.runtime.task_panics" && counter["Labels"]["task"] == task
        };
        cluster
            .until(agent, "/v1/metrics", |all| all["Counters"].as_array().unwrap().iter().any(is_its))
            .await;
        let line = format!("starts again task=\"{task}\"");
        eventually(&line, async || cluster.log(agent).contains(&line).then_some(()).ok_or(())).await;
        next_job_runs(&cluster, task).await;
    }
}

#[tokio::test]
async fn a_task_that_cannot_start_again_ends_its_process() {
    let mut cluster = start().await;
    for (agent, task) in [(SERVER, "raft-election"), (SERVER, "wal-writer"), (NODE, "session")] {
        restart(&mut cluster, agent, &format!("panic-in-{task}"));
        let ended =
            eventually("the agent's end", || std::future::ready(cluster.ended(agent).ok_or(()))).await;
        assert_eq!(ended.code(), Some(70));
        let names_it = |line: &str| line.contains("a panic") && line.contains(&format!("=\"{task}\""));
        assert!(cluster.log(agent).lines().any(names_it));
        cluster.spawn(agent).unwrap();
        next_job_runs(&cluster, task).await;
    }
}

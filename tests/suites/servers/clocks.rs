//! The clock of the leader or of a node is wrong by two hours, and is then set right.

use serde_json::json;
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};

use super::health::on_bad_hosts;
use crate::setups::tasks::until;

#[tokio::test]
async fn periodic_jobs_and_deployments_go_on_through_jumps_of_the_clock() {
    let (mut cluster, hosts) = on_bad_hosts(1);
    cluster.add_client("").unwrap();
    cluster.await_ready_nodes(1).await.unwrap();
    let mut slow = raw_exec("slow", "service", 1, "/bin/sleep", &["600"]);
    slow["Job"]["TaskGroups"][0]["Update"] = json!({ "MinHealthyTime": "4m" });
    cluster.put(0, "/v1/jobs", &slow).await.unwrap();
    until(&cluster, "/v1/job/slow/deployment", |found| found["TaskGroups"]["g"]["PlacedAllocs"] == 1).await;
    let mut tick = unplaceable("tick");
    tick["Job"]["Type"] = json!("batch");
    tick["Job"]["TaskGroups"][0]["Update"] = json!(null);
    tick["Job"]["Periodic"] = json!({ "Spec": "* * * * * * *", "SpecType": "cron", "Enabled": true });
    cluster.put(0, "/v1/jobs", &tick).await.unwrap();
    for wrong_by in [7_200, -7_200, 0] {
        hosts.clock("0", wrong_by).unwrap();
        let now = runtime::Clock::system().now_ns() / 1_000_000_000 + wrong_by;
        until(&cluster, "/v1/jobs?prefix=tick/", |children| {
            let ids = children.as_array().unwrap().iter().map(|child| child["ID"].as_str().unwrap());
            let mut times = ids.map(|id| id.rsplit('-').next().unwrap().parse::<i64>().unwrap());
            times.any(|time| (now + 1..now + 600).contains(&time))
        })
        .await;
    }
    assert_eq!(cluster.get(0, "/v1/job/slow/deployment").await.unwrap()["Status"], "running");
}

#[tokio::test]
async fn a_server_whose_clock_is_outvoted_uses_the_time_of_the_others_and_is_still_reported() {
    let (cluster, hosts) = on_bad_hosts(3);
    let leader = cluster.leader().await.unwrap();
    hosts.clock(&leader.to_string(), 7_200).unwrap();
    until(&cluster, "/v1/operator/attention", |found| found.to_string().contains("clock is off")).await;
    cluster.put(leader, "/v1/jobs", &unplaceable("stamped")).await.unwrap();
    let submitted_ns = cluster.get(leader, "/v1/job/stamped").await.unwrap()["SubmitTime"].as_i64().unwrap();
    let hours_off = (submitted_ns - runtime::Clock::system().now_ns()) / 3_600_000_000_000;
    assert_eq!(hours_off, 0);
}

#[tokio::test]
async fn a_clock_that_is_set_right_while_no_agent_runs_ends_no_batch_work() {
    let (mut cluster, hosts) = on_bad_hosts(1);
    hosts.clock("node", -7_200).unwrap();
    let node = cluster.add_client_with("", &hosts.environment("node")).unwrap();
    cluster.await_ready_nodes(1).await.unwrap();
    let script = "trap 'exit 0' USR1; echo ready; sleep 600 & wait";
    let mut work = raw_exec("work", "batch", 1, "/bin/sh", &["-c", script]);
    work["Job"]["TaskGroups"][0]["MaxRunDuration"] = json!(3_600_000_000_000_u64);
    cluster.put(0, "/v1/jobs", &work).await.unwrap();
    let allocs = "/v1/job/work/allocations";
    let running = cluster.until(0, allocs, |all| all[0]["ClientStatus"] == "running").await;
    let id = running[0]["ID"].as_str().unwrap();
    cluster
        .until(0, &format!("/v1/client/fs/stat/{id}?path=alloc/logs/main.stdout.0"), |log| log["Size"] != 0)
        .await;

    // Without a server, the new agent has only the correction that the last one has stored.
    cluster.stop(node).await.unwrap();
    cluster.kill(0).unwrap();
    cluster.spawn(node).unwrap();
    let signal = format!("/v1/client/allocation/{id}/signal");
    eventually("a signal to the task", async || {
        cluster.put(node, &signal, &json!({ "Signal": "SIGUSR1" })).await
    })
    .await;
    cluster.spawn(0).unwrap();
    let ended = cluster.until(0, allocs, |all| all[0]["ClientStatus"] == "complete").await;
    assert_eq!(ended[0]["ClientDescription"], "All tasks have completed");
}

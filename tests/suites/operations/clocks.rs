//! The leader's clock is two hours ahead, then two behind, then right.

use serde_json::json;
use tests::job::{raw_exec, unplaceable};

use super::health::on_bad_hosts;
use super::tasks::until;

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

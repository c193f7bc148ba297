//! Configured limits are enforced.

use serde_json::json;
use tests::cluster::{Cluster, Setup};
use tests::job::{raw_exec, unplaceable};

use crate::setups::tasks::until;
use tests::bin;

const SERVER: &str = r#"
  job_max_priority     = 200
  job_default_priority = 40
  job_tracked_versions = 3
  job_max_count        = 5
  job_max_source_size  = "10B"
  enable_event_broker  = false
  search { limit_query = 1 }
  default_scheduler_config {
    scheduler_algorithm = "spread"
    preemption_config { batch_scheduler_enabled = true }
  }
"#;
const SCHEDULER: &str = "/v1/operator/scheduler/configuration";

#[tokio::test]
async fn server_and_node_limits_are_enforced() {
    let setup = Setup { server_lines: SERVER.into(), ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    let config =
        until(&cluster, SCHEDULER, |found| found["SchedulerConfig"]["SchedulerAlgorithm"] == "spread").await;
    assert_eq!(config["SchedulerConfig"]["PreemptionConfig"]["BatchSchedulerEnabled"], true);
    cluster.put(0, SCHEDULER, &json!({ "SchedulerAlgorithm": "binpack" })).await.unwrap();
    cluster.kill(0).unwrap();
    cluster.spawn(0).unwrap();
    cluster.add_client("node_max_allocs = 2\n").unwrap();
    cluster.await_ready_nodes(1).await.unwrap();

    let sleepers = |count| raw_exec("web", "service", count, "/bin/sleep", &["600"]);
    let refused = async |path, body| cluster.put(0, path, &body).await.unwrap_err().to_string();
    assert!(refused("/v1/jobs", sleepers(6)).await.contains("job_max_count: 6 > 5"));
    cluster.put(0, "/v1/jobs", &sleepers(3)).await.unwrap();
    assert!(
        refused("/v1/job/web/scale", json!({ "Count": 7, "Target": { "Group": "g" } }))
            .await
            .contains("7 > 5")
    );
    until(&cluster, "/v1/job/web/evaluations", |evals| evals.to_string().contains("max allocation exceeded"))
        .await;
    let get = async |path| cluster.get(0, path).await.unwrap();
    assert_eq!(get("/v1/allocations").await.as_array().unwrap().len(), 2);
    assert_eq!(get("/v1/job/web").await["Priority"], 40);
    assert_eq!(
        get(SCHEDULER).await["SchedulerConfig"]["SchedulerAlgorithm"],
        "binpack",
        "the operator's word stays"
    );

    let mut job = unplaceable("web2");
    job["Submission"] = json!({ "Source": "more than ten bytes", "Format": "hcl2" });
    for priority in 196..=200 {
        job["Job"]["Priority"] = json!(priority);
        assert!(
            cluster.put(0, "/v1/jobs", &job).await.unwrap()["Warnings"].to_string().contains("discarded")
        );
    }
    assert_eq!(get("/v1/job/web2/versions").await["Versions"].as_array().unwrap().len(), 3);
    job["Job"]["Priority"] = json!(201);
    assert!(refused("/v1/jobs", job).await.contains("[1, 200]"));

    let found =
        cluster.put(0, "/v1/search/fuzzy", &json!({ "Text": "web", "Context": "jobs" })).await.unwrap();
    assert_eq!(
        (found["Matches"]["jobs"].as_array().unwrap().len(), &found["Truncations"]["jobs"]),
        (1, &json!(true))
    );
    assert!(
        cluster.get(0, "/v1/event/stream").await.unwrap_err().to_string().contains("enable_event_broker")
    );
}

#[tokio::test]
async fn limits_hold_for_what_is_preserved_or_scaled_at_once() {
    let setup = Setup { server_lines: "job_max_count = 24\n".into(), ..Setup::default() };
    let cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    let job = |counts: &[u32]| {
        let group = |(name, count)| json!({ "Name": name, "Count": count, "Tasks": [{ "Name": "t", "Driver": "exec" }] });
        let groups: Vec<_> = ["a", "b", "c"].iter().zip(counts).map(group).collect();
        json!({ "Job": { "ID": "j", "Type": "batch", "TaskGroups": groups }, "PreserveCounts": true })
    };
    let put = async |path, body| cluster.put(0, path, &body).await.map_err(|error| error.to_string());
    put("/v1/jobs", job(&[20])).await.unwrap();
    assert!(put("/v1/jobs", job(&[1, 20])).await.unwrap_err().contains("job_max_count: 40 > 24"));
    put("/v1/jobs", job(&[1, 0, 0])).await.unwrap();

    let scale = |group| put("/v1/job/j/scale", json!({ "Count": 4, "Target": { "Group": group } }));
    let (one, other) = tokio::join!(scale("b"), scale("c"));
    assert!(one.err().xor(other.err()).unwrap().contains("job_max_count: 28 > 24"));
    let long = json!({ "Message": "a".repeat(20_000), "Target": { "Group": "a" } });
    assert!(put("/v1/job/j/scale", long).await.unwrap_err().contains("the limit is 16384"));

    let mut many = job(&[1]);
    let block = |number| (format!("v{number}"), json!({ "Type": "host", "Source": "v" }));
    many["Job"]["TaskGroups"][0]["Volumes"] = (0..1_001).map(block).collect();
    assert!(put("/v1/jobs", many).await.unwrap_err().contains("1001 volume blocks, and the limit is 1000"));
}

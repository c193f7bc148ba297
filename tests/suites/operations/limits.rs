//! Configured limits are enforced.

use serde_json::json;
use tests::cluster::{Cluster, Setup};
use tests::job::{raw_exec, unplaceable};

use super::bin;
use super::tasks::until;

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

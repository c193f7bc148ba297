//! The explain and what-if routes on a real cluster.

use serde_json::json;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

#[tokio::test]
async fn placements_and_failures_are_explained() {
    let cluster = cluster(1, 1).await;
    let mut body = raw_exec("web", "service", 2, "/bin/sleep", &["600"]);
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    let running = allocs(&cluster, "web", "running", 2).await;
    let response = cluster.get(0, "/v1/job/web/explain").await.unwrap();
    let group = &response["Groups"][0];
    assert_eq!(group["Summary"], "2 of 2 are placed", "{response}");
    let why = group["Placements"][0]["Why"].as_str().unwrap();
    assert!(why.starts_with("the only node that was evaluated, with a score of "), "{response}");
    let eval = running[0]["EvalID"].as_str().unwrap();
    let evaluated = cluster.get(0, &format!("/v1/evaluation/{eval}/explain")).await.unwrap();
    assert_eq!(evaluated["Groups"]["g"]["Placements"].as_array().unwrap().len(), 2, "{evaluated}");

    // More than any node has.
    body["Job"]["ID"] = json!("large");
    body["Job"]["Name"] = json!("large");
    body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"] = json!({ "CPU": 20, "MemoryMB": 900_000_000 });
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    let response = cluster.get(0, "/v1/job/large/explain").await.unwrap();
    let summary = response["Groups"][0]["Summary"].as_str().unwrap();
    assert!(
        summary
            .starts_with("0 of 2 are placed; no node has enough capacity, and the nearest, client1, lacks "),
        "{response}"
    );
    assert!(summary.ends_with(" MiB of memory"), "{response}");
}

#[tokio::test]
async fn whatif_simulates_a_lost_node_without_changing_state() {
    let cluster = cluster(1, 1).await;
    let body = raw_exec("web", "service", 1, "/bin/sleep", &["600"]);
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    let running = allocs(&cluster, "web", "running", 1).await;
    let node = running[0]["NodeID"].as_str().unwrap();
    let lost = json!({ "LostNode": &node[..8] });
    let response = cluster.put(0, "/v1/operator/whatif", &lost).await.unwrap();
    assert_eq!(
        (&response["Moves"][0]["AllocID"], &response["Moves"][0]["To"]),
        (&running[0]["ID"], &json!("")),
        "{response}"
    );
    assert_eq!(
        (&response["Unplaced"][0]["JobID"], &response["Unplaced"][0]["Count"]),
        (&json!("web"), &json!(1)),
        "{response}"
    );
    let both = json!({ "LostNode": node, "NewNode": { "Like": node, "Count": 1 } });
    let response = cluster.put(0, "/v1/operator/whatif", &both).await.unwrap();
    assert!(response["Unplaced"].as_array().unwrap().is_empty(), "{response}");
    assert_ne!(response["Moves"][0]["To"], "", "{response}");
    // Nothing has happened.
    let after = allocs(&cluster, "web", "running", 1).await;
    assert_eq!(after[0]["ID"], running[0]["ID"]);
}

#[tokio::test]
async fn a_job_says_that_it_waits_for_a_paused_scheduler() {
    let cluster = cluster(1, 1).await;
    let path = "/v1/operator/scheduler/configuration";
    cluster.put(0, path, &json!({ "PauseEvalBroker": true })).await.unwrap();
    cluster.put(0, "/v1/jobs", &raw_exec("web", "service", 1, "/bin/sleep", &["600"])).await.unwrap();
    let waits = async || cluster.get(0, "/v1/job/web/explain").await.unwrap()["Waits"].to_string();
    assert!(waits().await.contains("-pause-eval-broker=false"));
    cluster.put(0, path, &json!({ "PauseEvalBroker": false })).await.unwrap();
    assert!(!waits().await.contains("paused"));
}

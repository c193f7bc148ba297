//! Regression tests for responses that once differed from Nomad's.

use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};

use crate::setups::cluster::cluster;

/// A write whose answer has no body.
async fn write(cluster: &tests::cluster::Cluster, path: &str, body: &Value) {
    let answer = reqwest::Client::new().put(cluster.address(0) + path).json(body).send().await.unwrap();
    assert_eq!(answer.status(), 200, "{path}");
}

#[track_caller]
fn refused(answer: anyhow::Result<Value>, part: &str) {
    let text = answer.unwrap_err().to_string();
    assert!(text.contains(part), "{text}");
}

#[tokio::test]
async fn resources_are_preserved_on_request() {
    let cluster = cluster(1, 0).await;
    for (cpu, preserve, stored) in [(30, true, 30), (40, true, 30), (50, false, 50)] {
        let mut body = unplaceable("a");
        body["PreserveResources"] = json!(preserve);
        body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"] = json!(cpu);
        cluster.put(0, "/v1/jobs", &body).await.unwrap();
        let job = cluster.get(0, "/v1/job/a").await.unwrap();
        assert_eq!(job["TaskGroups"][0]["Tasks"][0]["Resources"]["CPU"], stored);
    }
}

#[tokio::test]
async fn a_system_job_waits_for_nodes_and_a_stopped_job_for_nothing() {
    let cluster = cluster(1, 0).await;
    cluster.put(0, "/v1/jobs", &raw_exec("all", "system", 1, "/bin/true", &[])).await.unwrap();
    cluster.put(0, "/v1/jobs", &unplaceable("one")).await.unwrap();
    for queued in [1, 0] {
        eventually(&format!("{queued} queued"), || async {
            let summary = cluster.get(0, "/v1/job/one/summary").await.unwrap();
            if summary["Summary"]["g"]["Queued"] == queued { Ok(()) } else { Err(summary) }
        })
        .await;
        cluster.delete(0, "/v1/job/one").await.unwrap();
    }
    assert_eq!(
        cluster.get(0, "/v1/jobs/statuses").await.unwrap()[0]["ID"],
        "one",
        "the last changed is first"
    );
    for _ in 0..2 {
        write(&cluster, "/v1/system/gc", &json!({})).await;
    }
    assert_eq!(cluster.get(0, "/v1/job/all").await.unwrap()["Status"], "running");
}

#[tokio::test]
async fn limits_hold_for_scaling() {
    let cluster = cluster(1, 0).await;
    let to = |count: i64| json!({ "Target": { "Group": "g" }, "Count": count });
    for (kind, count, why) in [("system", 2, "between 0 and 1"), ("batch", 70_000, "job_max_count")] {
        cluster.put(0, "/v1/jobs", &raw_exec(kind, kind, 1, "/bin/true", &[])).await.unwrap();
        refused(cluster.put(0, &format!("/v1/job/{kind}/scale"), &to(count)).await, why);
    }
}

#[tokio::test]
async fn fields_that_api_clients_send_and_expect_are_supported() {
    let cluster = cluster(1, 0).await;
    for stale in ["1", "True", "t", "0", "False"] {
        cluster.get(0, &format!("/v1/jobs?stale={stale}")).await.unwrap();
    }
    refused(cluster.get(0, "/v1/jobs?stale=maybe").await, "400");
    write(&cluster, "/v1/node/pools", &json!({ "Name": "p", "NodeIdentityTTL": "" })).await;

    let body =
        json!({ "JobHCL": include_str!("../setups/jobs/scaling-unchanged.nomad.hcl"), "Canonicalize": true });
    let job = cluster.put(0, "/v1/jobs/parse", &body).await.unwrap();
    for key in ["Devices", "DiskMB", "IOPS", "MemoryMaxMB", "NUMA", "Networks", "SecretsMB"] {
        assert_eq!(job["TaskGroups"][0]["Tasks"][0]["Resources"].get(key), Some(&Value::Null), "{key}");
    }
    write(&cluster, "/v1/namespace", &json!({ "Name": "apps" })).await;
    cluster.put(0, "/v1/jobs?namespace=apps", &json!({ "Job": job })).await.unwrap();
    let policies = cluster.get(0, "/v1/scaling/policies?namespace=apps").await.unwrap();
    assert_eq!(policies[0]["Target"]["Namespace"], "apps");
}

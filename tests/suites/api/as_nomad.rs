//! Regression tests for responses that once differed from Nomad's.

use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};

use crate::setups::cluster::cluster;
use crate::setups::job_file::of_type;
use crate::setups::site::Site;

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

#[tokio::test]
async fn a_tag_changes_no_status_and_inspect_names_check_restart() {
    let site = Site::start(0).await;
    let job =
        of_type("batch", "report").with_on_job("parameterized {}").with("service {\nprovider = \"nomad\"\n}");
    site.run(&job).await;
    site.run(&job.changed()).await;
    site.put("/v1/job/report/versions/first/tag", json!({ "Version": 0 })).await;
    assert_eq!(site.get("/v1/job/report/versions").await["Versions"][1]["Status"], "running");
    site.prints("job inspect report", 0, r#""CheckRestart": null"#).await;
}

/// Nomad stores U+FFFD, which would change a password in silence.
#[tokio::test]
async fn a_text_that_is_no_unicode_is_refused_with_its_cause() {
    let site = Site::start(0).await;
    for (value, cause) in
        [(&b"caf\xe9"[..], "not UTF-8"), (br"a\ud83db", "surrogate"), (br"a\ude00", "surrogate")]
    {
        let body = [br#"{"Items":{"k":""#, value, br#""}}"#].concat();
        let answer = reqwest::Client::new()
            .put(site.cluster.address(0) + "/v1/var/a")
            .body(body)
            .send()
            .await
            .unwrap();
        let (status, text) = (answer.status(), answer.text().await.unwrap());
        assert!(status == 400 && text.contains(cause), "{status} {text}");
    }
}

#[tokio::test]
async fn a_body_that_names_another_object_than_its_path_changes_neither() {
    let site = Site::start(2).await;
    site.run(&of_type("service", "web")).await;
    for (field, refusal) in [("Job", "did not match URL"), ("Namespace", "did not match header")] {
        let body = json!({ "Count": 2, "Target": { "Group": "g", field: "other" } });
        refused(site.cluster.put(0, "/v1/job/web/scale", &body).await, refusal);
    }
    let nodes = site.list("/v1/nodes").await;
    let [first, second] = [0, 1].map(|at| nodes[at]["ID"].as_str().unwrap());
    let drain = json!({ "NodeID": second, "DrainSpec": { "Deadline": -1 } });
    refused(
        site.cluster.put(0, &format!("/v1/node/{first}/drain"), &drain).await,
        "not the node of the path",
    );

    // Here the query wins, as in Nomad.
    let meta = json!({ "NodeID": second, "Meta": { "rack": "7" } });
    site.put(&format!("/v1/client/metadata?node_id={first}"), meta).await;
    assert_eq!(site.get(&format!("/v1/client/metadata?node_id={first}")).await["Dynamic"]["rack"], "7");
}

//! Equal blocking queries share one answer, and those of callers with different rights do not.

use std::io::Read;

use anyhow::ensure;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;
use tokio::task::JoinHandle;

/// Queries of each caller. Every second one accepts gzip.
const EACH: usize = 6;
const CALLERS: [&str; 2] = ["default", "other"];

#[tokio::test]
async fn one_write_is_answered_once_for_each_caller() {
    let mut cluster = Cluster::start(tests::bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    cluster.restart_with(0, "acl { enabled = true }").await.unwrap();
    cluster.bootstrap_acls().await.unwrap();
    cluster.put(0, "/v1/namespace/other", &json!({ "Name": "other" })).await.unwrap();
    // The write that wakes the queries is far enough ahead that the scheduler's own writes do not.
    let index = register(&cluster, "other").await + 100;
    let mut waiting = Vec::new();
    for namespace in CALLERS {
        let secret = reader(&cluster, namespace).await;
        waiting.extend((0..EACH).map(|number| (namespace, list(&cluster, &secret, index, number % 2 == 0))));
    }
    await_waiting(&cluster, waiting.len()).await;
    let policy = |number: u64| json!({ "Name": "filler", "Rules": "node { policy = \"read\" }", "Description": number.to_string() });
    for number in 0..100 {
        cluster.put(0, "/v1/acl/policy/filler", &policy(number)).await.unwrap();
    }
    register(&cluster, "default").await;
    for (namespace, answer) in waiting {
        let jobs = answer.await.unwrap();
        let seen: Vec<_> = jobs.as_array().unwrap().iter().map(|job| job["Namespace"].clone()).collect();
        assert_eq!(seen, [namespace]);
    }
    assert_eq!(metric(&cluster, "Counters", "answers", "Sum").await, Some(CALLERS.len() as f64));
    await_waiting(&cluster, 0).await;
}

/// Registers a job and returns the index of that write.
async fn register(cluster: &Cluster, namespace: &str) -> u64 {
    let mut job = unplaceable("web");
    job["Job"]["Namespace"] = json!(namespace);
    cluster.put(0, "/v1/jobs", &job).await.unwrap()["JobModifyIndex"].as_u64().unwrap()
}

/// The secret of a token that may read one namespace.
async fn reader(cluster: &Cluster, namespace: &str) -> String {
    let rules = format!("namespace \"{namespace}\" {{ policy = \"read\" }}");
    let policy = json!({ "Name": namespace, "Rules": rules });
    cluster.put(0, &format!("/v1/acl/policy/{namespace}"), &policy).await.unwrap();
    let token = json!({ "Name": "reader", "Type": "client", "Policies": [namespace] });
    cluster.put(0, "/v1/acl/token", &token).await.unwrap()["SecretID"].as_str().unwrap().to_owned()
}

/// Waits for the jobs of all namespaces after `index`.
fn list(cluster: &Cluster, secret: &str, index: u64, gzip: bool) -> JoinHandle<Value> {
    let url = format!("{}/v1/jobs?namespace=*&index={index}&wait=2m", cluster.address(0));
    let request = reqwest::Client::new().get(url).header("x-nomad-token", secret);
    let request = request.header("accept-encoding", if gzip { "gzip" } else { "identity" });
    tokio::spawn(async move {
        let body = request.send().await.unwrap().error_for_status().unwrap().bytes().await.unwrap();
        let mut plain = Vec::new();
        if gzip {
            flate2::read::GzDecoder::new(&body[..]).read_to_end(&mut plain).unwrap();
        }
        serde_json::from_slice(if gzip { &plain[..] } else { &body[..] }).unwrap()
    })
}

async fn await_waiting(cluster: &Cluster, queries: usize) {
    eventually(&format!("{queries} waiting queries"), async || {
        let waiting = metric(cluster, "Gauges", "waiting", "Value").await;
        ensure!(waiting == Some(queries as f64), "{waiting:?}");
        anyhow::Ok(())
    })
    .await;
}

async fn metric(cluster: &Cluster, kind: &str, name: &str, field: &str) -> Option<f64> {
    let metrics = cluster.get(0, "/v1/metrics").await.unwrap();
    let is_named = |series: &&Value| {
        series["Name"].as_str().is_some_and(|full_name| full_name.ends_with(&format!("http.blocking.{name}")))
    };
    metrics[kind].as_array()?.iter().find(is_named)?[field].as_f64()
}

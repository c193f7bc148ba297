//! Pages add up to the full list, in both directions and after a restart.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::job::{raw_exec, unplaceable};

use crate::setups::servers::succeeds;
use crate::setups::tasks::{self, until};

async fn ids(cluster: &Cluster, list: &str, query: &str) -> Vec<String> {
    let (mut ids, mut token) = (Vec::new(), String::new());
    loop {
        let answer = reqwest::get(format!("{}/v1/{list}&{query}&next_token={token}", cluster.address(0)))
            .await
            .unwrap();
        let next = answer.headers().get("x-nomad-nexttoken").map(|next| next.to_str().unwrap().to_owned());
        let page: Vec<Value> = answer.json().await.unwrap();
        ids.extend(page.iter().map(|item| format!("{} {}", item["Namespace"], item["ID"])));
        let Some(next) = next else { return ids };
        assert_ne!(next, token, "{list}");
        token = next;
    }
}

#[tokio::test]
async fn pages_leave_nothing_out_and_repeat_nothing() {
    let mut cluster = tasks::cluster(1).await;
    for namespace in ["a", "a-b"] {
        succeeds(&cluster, 0, &["namespace", "apply", namespace]);
        for number in 0..40 {
            let job = unplaceable(&format!("job.{number}"));
            cluster.put(0, &format!("/v1/jobs?namespace={namespace}"), &job).await.unwrap();
        }
    }
    cluster.delete(0, "/v1/job/job.7?namespace=a&purge=true").await.unwrap();
    cluster.put(0, "/v1/jobs", &raw_exec("done", "batch", 5, "/bin/true", &[])).await.unwrap();
    until(&cluster, "/v1/job/done", |job| job["Status"] == "dead").await;
    until(&cluster, "/v1/evaluations?namespace=*&status=pending", |evals| *evals == json!([])).await;
    cluster
        .put(0, "/v1/operator/scheduler/configuration", &json!({ "PauseEvalBroker": true }))
        .await
        .unwrap();
    for restart in [false, true] {
        if restart {
            cluster.stop(0).await.unwrap();
            cluster.spawn(0).unwrap();
            cluster.leader().await.unwrap();
        }
        for (list, count) in [
            ("jobs?namespace=*", 80..81),
            ("jobs?namespace=a&prefix=job.1", 11..12),
            ("jobs/statuses?namespace=*", 80..81),
            ("allocations?", 5..6),
            ("evaluations?namespace=*", 82..999),
            ("deployments?namespace=a-b", 40..41),
        ] {
            let mut whole = ids(&cluster, list, "").await;
            assert!(count.contains(&whole.len()), "{list}: {}", whole.len());
            assert_eq!(ids(&cluster, list, "per_page=3").await, whole, "{list}");
            whole.reverse();
            assert_eq!(ids(&cluster, list, "per_page=3&reverse=true").await, whole, "{list}");
        }
    }
}

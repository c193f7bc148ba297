//! The catalogue of services: a canary has tags of its own until it is promoted.

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

/// A service with canary updates. Changing `seconds` changes its command.
fn web(seconds: &str) -> Value {
    let mut job = raw_exec("web", "service", 1, "/bin/sleep", &[seconds]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["Update"] = json!({ "Canary": 1, "MaxParallel": 1, "MinHealthyTime": "50ms" });
    group["Services"] = json!([{
        "Name": "web", "PortLabel": "8080", "Provider": "nomad", "Tags": ["main"], "CanaryTags": ["trial"],
    }]);
    job
}

/// Waits until the service's instances have these tags.
async fn tagged(cluster: &Cluster, wanted: &[&str]) {
    eventually(&format!("instances tagged {wanted:?}"), || async {
        let all = cluster.get(0, "/v1/service/web").await.unwrap();
        let tags = all.as_array().unwrap().iter().flat_map(|one| one["Tags"].as_array().unwrap());
        let mut tags: Vec<&str> = tags.map(|tag| tag.as_str().unwrap()).collect();
        tags.sort_unstable();
        if tags == wanted { Ok(()) } else { Err(all.to_string()) }
    })
    .await;
}

#[tokio::test]
async fn a_canary_has_tags_of_its_own_until_it_is_promoted() {
    let cluster = cluster(1, 1).await;
    cluster.put(0, "/v1/jobs", &web("600")).await.unwrap();
    tagged(&cluster, &["main"]).await;
    eventually("a successful deployment", || async {
        let deployment = cluster.get(0, "/v1/job/web/deployment").await.unwrap();
        if deployment["Status"] == "successful" { Ok(()) } else { Err(deployment.to_string()) }
    })
    .await;
    cluster.put(0, "/v1/jobs", &web("601")).await.unwrap();
    tagged(&cluster, &["main", "trial"]).await;

    let promoted = eventually("a promotion", || async {
        let id = cluster.get(0, "/v1/job/web/deployment").await.unwrap()["ID"].as_str().unwrap().to_owned();
        let promote = json!({ "DeploymentID": id, "All": true });
        // Refused until the canary is healthy.
        cluster
            .put(0, &format!("/v1/deployment/promote/{id}"), &promote)
            .await
            .map_err(|error| error.to_string())
    })
    .await;
    assert!(promoted["EvalID"].is_string(), "{promoted}");
    tagged(&cluster, &["main"]).await;
    allocs(&cluster, "web", "complete", 1).await;
}

//! The streams of one namespace leave a node open to the requests of others.

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::service;
use crate::setups::site::Site;

#[tokio::test]
async fn a_namespace_uses_up_only_its_own_requests() {
    let site = Site::start(1).await;
    site.put("/v1/namespace/red", json!({ "Name": "red" })).await;
    site.run(&service("web")).await;
    site.run(&service("web").with_on_job("namespace = \"red\"")).await;
    let stream_of = async |namespace: &str| {
        let path = format!("/v1/allocations?namespace={namespace}");
        let runs =
            async || site.list(&path).await.into_iter().find(|alloc| alloc["ClientStatus"] == "running");
        let alloc = eventually("a running allocation", runs).await;
        let task = alloc["TaskStates"].as_object().unwrap().keys().next().unwrap();
        format!("/v1/client/fs/logs/{}?task={task}&type=stdout&follow=true", alloc["ID"].as_str().unwrap())
    };
    let (own, other) = (stream_of("default").await, stream_of("red").await);
    let client = reqwest::Client::new();
    let open = async |path: &str| client.get(site.cluster.address(0) + path).send().await.unwrap();
    let streams = futures::future::join_all((0..64).map(|_| open(&own))).await;
    assert!(streams.iter().all(|stream| stream.status() == 200));
    assert_eq!(open(&own).await.status(), 429);
    assert_eq!(open(&other).await.status(), 200);
}

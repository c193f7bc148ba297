//! A page's log waits for a node that has no room for it.

use super::site::{self, job};
use super::visitor::Visitor;

#[tokio::test]
async fn a_log_that_finds_no_room_comes_later() {
    let cluster = site::cluster(1, 1).await;
    let talker = job("talker", "service", 1, "echo hello; exec sleep 900", serde_json::json!({}));
    cluster.put(0, "/v1/jobs", &talker).await.unwrap();
    let allocs =
        cluster.until(0, "/v1/job/talker/allocations", |allocs| allocs[0]["ClientStatus"] == "running").await;
    let task = allocs[0]["TaskStates"].as_object().unwrap().keys().next().unwrap();
    let id = allocs[0]["ID"].as_str().unwrap();
    let url = format!("{}/v1/client/fs/logs/{id}?task={task}&type=stdout&follow=true", cluster.address(0));
    let (http, mut readers) = (reqwest::Client::new(), Vec::new());
    while readers.last().is_none_or(|last: &reqwest::Response| last.status() == 200) {
        readers.push(http.get(&url).send().await.unwrap());
    }

    let mut logs = Visitor::at(cluster.address(0)).socket("logs", &[("page", "/ui/jobs/talker/logs")]).await;
    logs.until("Trying again to read").await;
    drop(readers);
    logs.until(r#""data":"#).await;
}

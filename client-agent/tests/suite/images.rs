//! Images that agents download for tasks, and remove when no task needs them.

pub(crate) mod registry;

use std::process::{Command, Stdio};

use client_agent::{DockerSettings, start};
use model::ClientStatus;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::agent::Home;
use crate::drivers::image;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, task};

fn docker(words: &[&str]) -> bool {
    let status = Command::new("docker").args(words).stdout(Stdio::null()).stderr(Stdio::null()).status();
    status.is_ok_and(|status| status.success())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unused_images_are_removed() {
    if !image::made() {
        return;
    }
    let registry = registry::serve().await;
    let (fetched, own) = (format!("{registry}/drover-fetched:1"), format!("{registry}/drover-own:1"));
    assert!(docker(&["tag", image::NAME, &own]));
    let there = |name: &str| docker(&["image", "inspect", name]);

    let (home, server) = (Home::new(), FakeServer::start().await);
    let config = json!({"gc": {"image_delay": "1s"}});
    let settings = DockerSettings::read(&serde_json::from_value(config).unwrap()).unwrap();
    let agent = async || {
        let options = client_agent::Options { docker: settings.clone(), dev: false, ..home.options(&server) };
        start(options, CancellationToken::new()).await.unwrap()
    };
    let first = agent().await;
    let run = |image: &str, seconds: &str| {
        let config = json!({"image": image, "command": "/busybox", "args": ["sleep", seconds]});
        batch(&format!("sleeps-{seconds}"), vec![task("t", "docker", config)])
    };
    let id = server.place(&run(&fetched, "600")).await;
    server.until(id, ClientStatus::Running).await;
    let alias = format!("{registry}/drover-alias:2");
    let under_alias = server.place(&run(&alias, "0.1")).await;
    server.until(under_alias, ClientStatus::Complete).await;
    let brief = server.place(&run(&own, "0")).await;
    server.until(brief, ClientStatus::Failed).await;
    first.shutdown().await;
    drop(first);

    let second = agent().await;
    let ended = server.place(&run(&fetched, "1.5")).await;
    server.until(ended, ClientStatus::Complete).await;
    assert!(there(&fetched), "the first task still runs");
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    eventually("both names are removed", || (!there(&fetched) && !there(&alias)).then_some(())).await;
    assert!(there(&own), "this agent has not downloaded it");
    docker(&["image", "rm", &own]);
    second.shutdown().await;
}

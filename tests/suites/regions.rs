//! Several regions as real processes. This file starts them and asks them.

mod addresses;
mod error_codes;
mod federation;
mod multiregion;
mod replication;

use reqwest::Method;
use serde_json::Value;
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::region::{Region, join};

use tests::bin;

/// Starts a region. `lines` are added to each server's configuration.
async fn region(name: &str, servers: usize, clients: usize, lines: &str) -> Cluster {
    Region { name, servers, clients, lines, behind: None }.start(bin(), &std::env::temp_dir()).await.unwrap()
}

/// Sends `"METHOD path"` with a token, which may be empty. Returns the status and the body.
async fn ask(cluster: &Cluster, agent: usize, token: &str, request: &str, body: &Value) -> (u16, String) {
    let (method, path) = request.split_once(' ').unwrap();
    let request =
        reqwest::Client::new().request(method.parse::<Method>().unwrap(), cluster.address(agent) + path);
    match request.header("x-nomad-token", token).json(body).send().await {
        Ok(answer) => (answer.status().as_u16(), answer.text().await.unwrap_or_default()),
        Err(error) => (0, error.to_string()),
    }
}

/// Waits until the part of a GET's answer that the JSON pointer names is `wanted`.
async fn becomes(cluster: &Cluster, agent: usize, path: &str, pointer: &str, wanted: impl Into<Value>) {
    let wanted = wanted.into();
    eventually(&format!("{path} has {wanted} at {pointer}"), async || {
        let answer = cluster.get(agent, path).await?;
        anyhow::ensure!(answer.pointer(pointer) == Some(&wanted), "{answer}");
        Ok(())
    })
    .await;
}

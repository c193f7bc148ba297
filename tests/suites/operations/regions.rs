//! Several regions as real processes. This file starts them and asks them.

mod federation;
mod multiregion;
mod replication;

use std::fs;

use reqwest::Method;
use serde_json::Value;
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;

use super::bin;

/// Starts a region. `lines` are added to each server's configuration.
async fn region(name: &str, servers: usize, clients: usize, lines: &str) -> Cluster {
    let mut cluster =
        Cluster::prepare_with(bin(), &std::env::temp_dir(), servers, &Setup::default()).unwrap();
    for server in 0..servers {
        let path = cluster.dir().join(format!("server{server}.hcl"));
        let config = fs::read_to_string(&path).unwrap();
        fs::write(path, format!("region = \"{name}\"\n{config}{lines}\n")).unwrap();
        cluster.spawn(server).unwrap();
    }
    for _ in 0..clients {
        cluster.add_client("").unwrap();
    }
    eventually("a leader", || cluster.get(0, "/v1/status/leader")).await;
    cluster
}

/// Joins two regions, and waits until the second reaches the first, which is called `name`.
async fn join(first: &Cluster, name: &str, second: &Cluster) {
    let path = format!("/v1/agent/join?address={}", second.reached_at()[0]);
    eventually("the join", async || {
        let answer = first.put(0, &path, &Value::Null).await?;
        anyhow::ensure!(answer["num_joined"] == 1, "{answer}");
        second.get(0, &format!("/v1/status/peers?region={name}")).await
    })
    .await;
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

//! The audit log, limits on callers and introduction tokens, each on agents with ACLs on.

mod audit;
mod backups;
mod flood;
mod introduction;
mod limits;
mod metrics;

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;

const ROOT: &str = "5ec2e700-0000-4000-8000-000000000001";

/// One bootstrapped server with more lines in its `server` block, and more blocks.
async fn server(server_lines: &str, blocks: &str) -> Cluster {
    let setup = Setup { server_lines: format!("{server_lines}\n"), ..Setup::default() };
    let mut cluster = Cluster::prepare_with(tests::bin(), &std::env::temp_dir(), 1, &setup).unwrap();
    restart(&mut cluster, 0, |config| format!("{config}acl {{ enabled = true }}\n{blocks}\n")).await;
    eventually("the bootstrap", async || {
        let answer = send(&cluster, 0, "", "PUT /v1/acl/bootstrap", json!({ "BootstrapSecret": ROOT })).await;
        if answer.0 == 200 || answer.1.contains("already done") { Ok(()) } else { Err(answer) }
    })
    .await;
    cluster
}

/// Starts an agent with a changed configuration. Agent 0 is the server.
async fn restart(cluster: &mut Cluster, agent: usize, change: impl Fn(String) -> String) {
    cluster.kill(agent).unwrap();
    let path = cluster.dir().join(format!("{}{agent}.hcl", if agent == 0 { "server" } else { "client" }));
    fs::write(&path, change(fs::read_to_string(&path).unwrap())).unwrap();
    cluster.spawn(agent).unwrap();
    eventually("the HTTP port", || reqwest::get(cluster.address(agent) + "/v1/agent/health")).await;
}

/// Sends `METHOD path` and returns status and body.
async fn send(cluster: &Cluster, agent: usize, token: &str, line: &str, body: Value) -> (u16, String) {
    let (method, path) = line.split_once(' ').unwrap();
    let request = reqwest::Client::new().request(method.parse().unwrap(), cluster.address(agent) + path);
    let request = if body.is_null() { request } else { request.json(&body) };
    let answer = request.header("x-nomad-token", token).send().await.unwrap();
    (answer.status().as_u16(), answer.text().await.unwrap())
}

/// Runs a command with the management token until it succeeds.
async fn drover(cluster: &Cluster, agent: usize, words: &str) -> String {
    eventually(words, async || {
        let mut command = Command::new(tests::bin());
        command.args(words.split(' ')).env("NOMAD_ADDR", cluster.address(agent)).env("NOMAD_TOKEN", ROOT);
        crate::setups::servers::text_of(&command.output().unwrap())
    })
    .await
}

/// Creates a management token and returns its accessor id and secret.
async fn token(cluster: &Cluster, name: &str) -> [String; 2] {
    let (_, text) =
        send(cluster, 0, ROOT, "PUT /v1/acl/token", json!({ "Name": name, "Type": "management" })).await;
    let token: Value = serde_json::from_str(&text).expect(&text);
    ["AccessorID", "SecretID"].map(|key| token[key].as_str().unwrap().to_owned())
}

/// The secret of a new token with a new policy.
async fn holder(cluster: &Cluster, name: &str, rules: &str) -> String {
    let policy = json!({ "Name": name, "Rules": rules });
    assert_eq!(send(cluster, 0, ROOT, &format!("PUT /v1/acl/policy/{name}"), policy).await.0, 200);
    let (_, text) =
        send(cluster, 0, ROOT, "PUT /v1/acl/token", json!({ "Type": "client", "Policies": [name] })).await;
    serde_json::from_str::<Value>(&text).expect(&text)["SecretID"].as_str().unwrap().to_owned()
}

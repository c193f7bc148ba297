//! With strict enforcement a node registers only with a token for its name and pool, and never as another node.

use std::fs;

use model::Node;
use proto::v1::node_agent_client::NodeAgentClient;
use proto::v1::{AgentMessage, Hello, agent_message, server_message};
use serde_json::Value;
use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::{ROOT, drover, restart, send, server};
use crate::setups::servers::logged;

const OTHER_ID: &str = "07e40000-0000-4000-8000-000000000002";

/// Opens a session as a node with a secret of its own. Returns the refusal, if any.
async fn hello(cluster: &Cluster, [id, name, pool]: [&str; 3], token: &str) -> Option<String> {
    let (id, datacenter) = (id.parse().unwrap(), "dc1".into());
    let node = Node { id, name: name.into(), node_pool: pool.into(), datacenter, ..Node::default() };
    let hello =
        Hello { tokens: vec![token.trim().to_owned()], ..tests::swarm::hello(&node, &"s".repeat(16)) };
    let first = AgentMessage { body: Some(agent_message::Body::Hello(hello)), ..AgentMessage::default() };
    let mut client = NodeAgentClient::connect(format!("http://{}", cluster.rpc_listens(0))).await.unwrap();
    let mut answers = client.session(futures::stream::iter([first])).await.unwrap().into_inner();
    match answers.message().await.unwrap().unwrap().body.unwrap() {
        server_message::Body::Refused(refused) => Some(refused.reason),
        _ => None,
    }
}

async fn introduction(cluster: &Cluster, flags: &str) -> String {
    drover(cluster, 0, &format!("node intro create -t {{{{.JWT}}}} {flags}")).await
}

#[tokio::test]
async fn a_node_needs_an_introduction_and_cannot_pass_for_another() {
    let mut cluster = server("client_introduction { enforcement = \"strict\" }", "").await;
    let client = cluster.add_client("").unwrap();
    logged(&cluster, client, "node intro create").await;
    assert_eq!(send(&cluster, 0, ROOT, "GET /v1/nodes", Value::Null).await.1, "[]");
    let attention = send(&cluster, 0, ROOT, "GET /v1/operator/attention", Value::Null).await.1;
    assert!(
        attention.contains("The servers refuse node client1: it has no introduction token"),
        "{attention}"
    );
    let (dir, named) =
        (cluster.data_dir(client).join("client"), introduction(&cluster, "-node-name client1").await);
    let utf_16 = Vec::from_iter(format!("\u{feff}{named}\r\n").encode_utf16().flat_map(u16::to_le_bytes));
    fs::write(dir.join("intro_token.jwt"), utf_16).unwrap();
    let id = fs::read_to_string(dir.join("client-id")).unwrap();
    let get = format!("node identity get {id}");
    let first = drover(&cluster, client, &get).await;
    assert!(first.contains(&format!("node:global:default:{id}:default")), "{first}");
    drover(&cluster, client, &format!("node identity renew {id}")).await;
    eventually("a new identity", async || {
        (drover(&cluster, 0, &get).await != first).then_some(()).ok_or("the same")
    })
    .await;

    let identity = fs::read_to_string(dir.join("node_identity.jwt")).unwrap();
    let (any, expired) = (introduction(&cluster, "-ttl 9h").await, introduction(&cluster, "-ttl 1ms").await);
    let wrongly_signed = format!("{}.{}", any.rsplit_once('.').unwrap().0, named.rsplit_once('.').unwrap().1);
    for (name, pool, token, reason) in [
        ("other", "default", named.as_str(), "not for this node"),
        ("client1", "default", &identity, "not for this node"),
        ("other", "gpu", &any, "another node pool"),
        ("other", "default", &expired, "has expired"),
        ("other", "default", &wrongly_signed, "signature is wrong"),
        ("other", "default", ROOT, "failed to parse"),
    ] {
        let refusal = hello(&cluster, [OTHER_ID, name, pool], token).await.expect(reason);
        assert!(refusal.starts_with("Permission denied") && !refusal.contains(reason), "{refusal}");
        logged(&cluster, 0, reason).await;
    }
    assert!(hello(&cluster, [&id, "client1", "default"], &identity).await.unwrap().contains("secret"));
    assert_eq!(hello(&cluster, [OTHER_ID, "other", "default"], &any).await, None);
    assert_eq!(hello(&cluster, [OTHER_ID, "other", "default"], "").await, None);
    assert!(hello(&cluster, [OTHER_ID, "client1", "default"], "").await.is_some());
    assert!(hello(&cluster, [OTHER_ID, "other", "gpu"], "").await.is_some());
    for token in [&any, &identity] {
        assert_eq!(send(&cluster, 0, token.trim(), "GET /v1/nodes", Value::Null).await.0, 403);
    }

    // A node that the servers have forgotten returns with its identity alone.
    cluster.kill(client).unwrap();
    fs::remove_file(dir.join("intro_token.jwt")).unwrap();
    assert_eq!(send(&cluster, 0, ROOT, &format!("PUT /v1/node/{id}/purge"), Value::Null).await.0, 200);
    restart(&mut cluster, client, |config| config).await;
    drover(&cluster, 0, &get).await;
}

#[tokio::test]
async fn a_server_admits_its_own_node() {
    let cluster =
        server("client_introduction { enforcement = \"strict\" }", "client { enabled = true }").await;
    logged(&cluster, 0, "session established").await;
    assert!(hello(&cluster, [OTHER_ID, "server1", "default"], "").await.is_some());
}

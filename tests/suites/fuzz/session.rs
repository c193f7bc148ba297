//! Fuzzes client agent messages against a dedicated server: a hello, then arbitrary messages.

use std::sync::Mutex;

use prost::Message;
use proto::v1::AgentMessage;
use proto::v1::agent_message::Body;
use proto::v1::node_agent_client::NodeAgentClient;
use tests::cluster::Cluster;
use tests::eventually::TIMEOUT;
use tokio::runtime::Runtime;

use super::harness::{Target, fuzz};

/// The runtime for requests, and the server's address.
static SERVER: Mutex<Option<(Runtime, String)>> = Mutex::new(None);
const NODE: &str = "6f3c1c1e-0000-4000-8000-000000000001";

fn hello() -> AgentMessage {
    let (id, name, datacenter) = (NODE.parse().unwrap(), "fuzz".to_owned(), "dc1".to_owned());
    let node = model::Node { id, name, datacenter, ..model::Node::default() };
    let hello = tests::swarm::hello(&node, "a secret of some length");
    AgentMessage { body: Some(Body::Hello(hello)), ..AgentMessage::default() }
}

/// The first byte says whether the input itself is the hello.
fn say(input: &[u8]) {
    let Some((first, rest)) = input.split_first() else { return };
    let Ok(said) = AgentMessage::decode(rest) else { return };
    let messages = if first % 2 == 0 { vec![hello(), said] } else { vec![said] };
    let server = SERVER.lock().unwrap();
    let (runtime, address) = server.as_ref().unwrap();
    let session = async {
        let mut client = NodeAgentClient::connect(address.clone()).await.unwrap();
        let answers = client.session(futures::stream::iter(messages)).await;
        let mut answers = answers.unwrap().into_inner();
        // Both a rejection and a normal close end the session.
        while let Ok(Some(_)) = answers.message().await {}
    };
    let ended = runtime.block_on(async { tokio::time::timeout(TIMEOUT, session).await });
    ended.expect("a session whose agent has gone ends");
}

#[test]
fn messages_of_agents() {
    let runtime = Runtime::new().unwrap();
    let bin = tests::bin();
    let cluster = runtime.block_on(Cluster::start(bin, &std::env::temp_dir(), 1, 0)).unwrap();
    let own = runtime.block_on(cluster.get(0, "/v1/agent/self")).unwrap();
    let address = format!("http://{}", own["member"]["Addr"].as_str().unwrap());
    let port = own["member"]["Port"].as_u64().unwrap();
    *SERVER.lock().unwrap() = Some((Runtime::new().unwrap(), format!("{address}:{port}")));
    let words = &["\u{a}", "\u{12}", "\u{1a}", "\u{22}", "fuzz", "dc1", "id", "name", NODE];
    fuzz(&Target { name: "agent-message", words, more: None, run: say });
    // The server must have survived all inputs.
    runtime.block_on(cluster.get(0, "/v1/status/leader")).unwrap();
    assert!(!cluster.log(0).contains("panicked"), "{}", cluster.log(0));
}

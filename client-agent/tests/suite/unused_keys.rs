//! A key that does nothing is named in an event, and does not keep its task from running.

use model::job::Consul;
use model::{ClientStatus, EventKind};

use crate::agent::Home;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell};

#[tokio::test]
async fn an_unused_key_is_named_at_the_first_start_only() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = shell("t", "test -e local/ran || { touch local/ran; false; }");
    task.restart_policy.attempts = 1;
    task.consul = Some(Consul { namespace: "other".into(), ..Consul::default() });
    let id = server.place(&batch("unused", vec![task])).await;
    server.until(id, ClientStatus::Complete).await;
    let state = server.task(id, "t").unwrap();
    let named = state.events.iter().filter(|event| event.kind == EventKind::UnusedKey);
    let messages: Vec<&str> = named.map(|event| event.display_message.as_str()).collect();
    assert_eq!(messages, ["consul.namespace has no effect: Consul's namespaces are not supported"]);
    assert_eq!(state.restarts, 1);
    agent.shutdown().await;
}

//! A node is listed as ready a moment before its session is open. Each kind of request for it waits for that.

use std::sync::Arc;

use app::App;
use app::nodes::route_to_agent::ask_agent;
use app::nodes::sessions::Sessions;
use app::requests::message::Request;
use bytes::Bytes;
use futures::FutureExt;
use http::{HeaderMap, Method};
use model::{Node, NodeId, NodeStatus};

use crate::blocking::leader;

async fn reaches_the_agent(ask: impl AsyncFnOnce(&Arc<App>, &Request, NodeId)) {
    let dir = tempfile::tempdir().unwrap();
    let app = leader(dir.path()).await;
    let id = "11111111-1111-4111-8111-111111111111".parse().unwrap();
    let node = Node { id, status: NodeStatus::Ready, ..Node::default() };
    app.nodes().register_node_here(node).await.unwrap();
    let request = Request::new(Method::GET, "/v1/client/stats", HeaderMap::new(), Bytes::new(), 0);
    let mut asking = Box::pin(ask(&app, &request, id));
    assert!((&mut asking).now_or_never().is_none(), "the request has not waited for the session");

    let (to_agent, mut messages) = tokio::sync::mpsc::channel(1);
    let _session = Sessions::enter(&app, id, uuid::Uuid::nil(), None, to_agent);
    tokio::select! {
        () = asking => panic!("the request has ended without the agent"),
        message = messages.recv() => assert!(message.is_some()),
    }
    app.raft.shutdown().await;
}

#[tokio::test]
async fn a_plain_request_waits() {
    reaches_the_agent(async |app, request, node| drop(ask_agent(app, request, node).await)).await;
}

#[tokio::test]
async fn a_shell_waits() {
    reaches_the_agent(async |app, request, node| drop(app.nodes().open_exec_stream(request, node).await))
        .await;
}

#[tokio::test]
async fn a_call_about_a_volume_waits() {
    reaches_the_agent(async |app, _, node| drop(app.csi().send(node, Bytes::new()).await)).await;
}

//! Events, logs, blocking queries and shells end when their token is deleted or expires.

use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tests::eventually::TIMEOUT;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream};

use super::{CLIENT, World};

const WRITE: &str = r#"namespace "default" { policy = "write" }"#;
const SHELL: &str = r#"namespace "default" { policy = "write" capabilities = ["alloc-node-exec"] } agent { policy = "read" }"#;
const BLOCKING: &str = "GET /v1/jobs?index=99999999&wait=5m";

type Socket = WebSocketStream<MaybeTlsStream<tokio::net::TcpStream>>;

pub(super) async fn end_with_their_token(world: &World) {
    let without_node_exec = world.holder("no-shell", WRITE, "").await;
    let (token, none) = (world.holder("shell", SHELL, "").await, json!({}));
    let logs = format!("GET /v1/client/fs/logs/{}?task=main&type=stdout&follow=true", world.id("ID"));
    let (mut streams, mut shells) = (Vec::new(), Vec::new());
    for agent in 0..=CLIENT {
        for (refused, reason) in [
            ("", "Unknown allocation"),
            (&without_node_exec, "Permission denied: this needs alloc-node-exec"),
        ] {
            let said = next(&mut shell(world, agent, refused).await).await;
            assert!(said.contains(reason), "{said}");
        }
        shells.push(shell(world, agent, &token).await);
        for line in [&logs, "GET /v1/event/stream?topic=Job", "GET /v1/agent/monitor"] {
            let mut stream =
                world.open(agent, &token, line, &none).await.unwrap().error_for_status().unwrap();
            assert!(line.contains("monitor") || stream.chunk().await.unwrap().is_some(), "{line}");
            streams.push(stream);
        }
    }
    for shell in &mut shells {
        shell.send(Message::text(r#"{"stdin":{"data":"aGkK"}}"#)).await.unwrap();
        assert!(next(shell).await.contains("aGkK"));
    }
    let delete = async {
        let own: Value =
            serde_json::from_str(&world.answers(0, &token, "GET /v1/acl/token/self", 200, "").await).unwrap();
        world
            .answers(
                0,
                &world.root,
                &format!("DELETE /v1/acl/token/{}", own["AccessorID"].as_str().unwrap()),
                200,
                "",
            )
            .await
    };
    assert_eq!(tokio::join!(world.ask(CLIENT, &token, BLOCKING, &none), delete).0.0, 403);
    for stream in streams {
        stream.bytes().await.unwrap();
    }
    for shell in &mut shells {
        assert!(next(shell).await.starts_with("closed"));
    }
    assert_eq!(world.ask(1, &world.holder("brief", WRITE, "500ms").await, BLOCKING, &none).await.0, 403);
}

async fn shell(world: &World, agent: usize, token: &str) -> Socket {
    let (address, id) = (world.cluster.address(agent).replace("http", "ws"), world.id("ID"));
    let url = format!(
        "{address}/v1/client/allocation/{id}/exec?task=main&command=%5B%22/bin/cat%22%5D&ws_handshake=1"
    );
    let (mut socket, _) = tokio_tungstenite::connect_async(url).await.unwrap();
    socket.send(Message::text(json!({ "version": 1, "auth_token": token }).to_string())).await.unwrap();
    socket
}

/// The next output, or why the socket closed.
async fn next(socket: &mut Socket) -> String {
    loop {
        match tokio::time::timeout(TIMEOUT, socket.next()).await.unwrap() {
            Some(Ok(Message::Text(text))) if text == "{}" => {}
            Some(Ok(Message::Text(text))) => return text.to_string(),
            other => return format!("closed: {other:?}"),
        }
    }
}

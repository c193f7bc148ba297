//! Failing image registries: the task's events explain the failure with advice, and other tasks are unaffected.

use std::io::{BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use model::{AllocId, ClientStatus, EventKind};
use serde_json::json;

use super::remains::Remains;
use super::{DOCKER, image, until_ready};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;

/// How a registry fails.
#[derive(Clone, Copy, PartialEq)]
enum Registry {
    /// Nothing listens there.
    Away,
    /// Accepts requests but never responds.
    Slow,
    /// Responds with a web page.
    Broken,
    /// Sends content that differs from what it announced.
    Lying,
    /// Has no images.
    Empty,
}

const MANIFEST: &str = "application/vnd.docker.distribution.manifest.v2+json";

impl Registry {
    /// Starts the registry for the rest of the process and returns its address.
    fn open(self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        if self != Registry::Away {
            thread::spawn(move || {
                let mut held = Vec::new();
                for peer in listener.incoming().flatten() {
                    if self == Registry::Slow { held.push(peer) } else { drop(self.answer(peer)) }
                }
            });
        }
        address
    }

    fn answer(self, mut peer: TcpStream) -> std::io::Result<()> {
        let mut lines = BufReader::new(peer.try_clone()?).lines();
        let request = lines.next().transpose()?.unwrap_or_default();
        while lines.next().transpose()?.is_some_and(|line| !line.is_empty()) {}
        let digest = "a".repeat(64);
        let (status, kind, body) = match self {
            Registry::Lying if request.contains("/manifests/") => {
                let config = json!({"mediaType": "application/vnd.docker.container.image.v1+json", "size": 4, "digest": format!("sha256:{digest}")});
                (
                    "200 OK",
                    MANIFEST,
                    json!({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": []})
                        .to_string(),
                )
            }
            Registry::Lying => ("200 OK", "application/octet-stream", "lies".to_owned()),
            Registry::Empty if request.contains("/manifests/") => {
                let error = json!({"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]});
                ("404 Not Found", "application/json", error.to_string())
            }
            Registry::Empty => ("200 OK", "application/json", "{}".to_owned()),
            Registry::Broken | Registry::Away | Registry::Slow => {
                ("200 OK", "text/html", "<html>".to_owned())
            }
        };
        let length = body.len();
        let head = format!(
            "HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
        );
        let body = if request.starts_with("HEAD") { String::new() } else { body };
        peer.write_all(format!("{head}{body}").as_bytes())?;
        peer.shutdown(Shutdown::Write)
    }
}

/// The start failure in the task's events.
fn failure(server: &FakeServer, id: AllocId) -> Option<String> {
    let events = server.task(id, "t")?.events;
    events
        .into_iter()
        .find(|event| event.kind == EventKind::DriverFailure)
        .map(|event| event.display_message.clone())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_explain_registry_failures() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let neighbour = DOCKER
        .place(&server, "neighbour", DOCKER.task("trap 'exit 0' TERM; echo ready; sleep 600 & wait"))
        .await;
    until_ready(&home, &server, neighbour).await;
    let cases = [
        (Registry::Away, "connection refused (the registry does not answer this machine"),
        (Registry::Slow, "the download took longer than 1 s (`image_pull_timeout`"),
        (Registry::Broken, "(what answers there is no working registry"),
        (Registry::Lying, "(what answers there is no working registry"),
        (Registry::Empty, "manifest unknown (the registry has no such image"),
    ];
    let mut ids = vec![neighbour];
    for (number, (registry, expected)) in cases.into_iter().enumerate() {
        let mut task = DOCKER.task("true");
        let image = format!("{}/holds/absent:1", registry.open());
        // A busy engine takes more than a second to refuse, so only the silent registry gets a short limit.
        let limit = if registry == Registry::Slow { "1s" } else { "5m" };
        task.config = serde_json::from_value(json!({"image": image, "image_pull_timeout": limit})).unwrap();
        let id = DOCKER.place(&server, &format!("registry{number}"), task).await;
        server.until(id, ClientStatus::Failed).await;
        let told = eventually("the task's events say why", || failure(&server, id)).await;
        assert!(told.contains(&format!("Failed to pull `{image}`: ")) && told.contains(expected), "{told}");
        ids.push(id);
    }
    let node = server.node_id().await;
    assert!(server.inspect(|inner| inner.nodes[&node].driver_healthy("docker")));
    assert_eq!(server.status(neighbour), Some(ClientStatus::Running));
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &ids).until_none().await;
    agent.shutdown().await;
}

//! Objects of Cloud Storage that a loopback server imitates. Each test has a network with only loopback, so no mistake
//! can reach Google.

use std::process::Command;

use artifact::Order;
use nix::sched::{CloneFlags, unshare};
use serde_json::json;

use crate::node::{Node, PROGRAM, assert_fails, command, fetch_with, require_program, run};
use crate::server::{Answer, Server, not_found, ok};

const SOURCE: &str = "www.googleapis.com/storage/v1/b";

/// Runs a test in a thread with a network of its own, which its threads and processes inherit.
fn isolated(test: impl FnOnce() + Send + 'static) {
    let trial = Command::new("unshare").args(["--net", "ip", "link", "set", "lo", "up"]).output();
    if !require::require("network namespaces", trial.is_ok_and(|trial| trial.status.success())) {
        return;
    }
    let thread = std::thread::spawn(|| {
        unshare(CloneFlags::CLONE_NEWNET).unwrap();
        run(Command::new("ip").args(["link", "set", "lo", "up"]));
        test();
    });
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

fn objects(target: &str) -> Answer {
    match target.trim_start_matches("/storage/v1/b/b/o") {
        "/dir%2Fa%20%C3%A9?alt=media" => ok("newest"),
        "/dir%2Fa%20%C3%A9?alt=media&generation=7" => ok("seventh"),
        "/dir%2Fsub%2Fb?alt=media" => ok("below"),
        list if list.ends_with("prefix=dir%2F") => {
            ok(json!({ "items": [{ "name": "dir/" }, { "name": "dir/a é" }], "nextPageToken": "n" })
                .to_string())
        }
        list if list.ends_with("pageToken=n") => {
            ok(json!({ "items": [{ "name": "dir/sub/b" }] }).to_string())
        }
        list if list.starts_with('?') => ok("{}"),
        _ => not_found(),
    }
}

fn private() -> Server {
    Server::with_heads(|head| match head.contains("authorization: Bearer granted") {
        true => ok("private"),
        false => ("401 Unauthorized".to_owned(), Vec::new()),
    })
}

fn at(storage: &Server) -> Command {
    let mut command = command(PROGRAM);
    command.env("STORAGE_EMULATOR_HOST", &storage.url);
    command
}

fn order(node: &Node, name: &str) -> Order {
    node.order(format!("gcs::https://{SOURCE}/{name}"), "t/local")
}

#[test]
fn an_object_a_generation_and_all_pages_of_a_prefix_arrive() {
    isolated(|| {
        let (node, storage) = (Node::new(), Server::start(objects));
        fetch_with(&mut at(&storage), &order(&node, "dir/a é#7")).unwrap();
        assert_eq!(node.read("t/local/a é"), "seventh");
        fetch_with(&mut at(&storage), &node.order(format!("{SOURCE}/dir"), "t/all")).unwrap();
        assert_eq!([node.read("t/all/a é"), node.read("t/all/sub/b")], ["newest", "below"]);
        assert_fails(fetch_with(&mut at(&storage), &order(&node, "absent")), "bad response code: 404");
        let elsewhere = node.order(format!("gcs::{}/storage/v1/b/dir", storage.url), "t/local");
        assert_fails(
            fetch_with(&mut at(&storage), &elsewhere),
            "has the form gcs::https://www.googleapis.com",
        );
    });
}

#[test]
fn the_machines_token_is_used_only_where_the_operator_allows_it() {
    isolated(|| {
        let metadata = Server::with_heads(|head| match head.contains("metadata-flavor: Google") {
            true => ok(r#"{"access_token": "granted"}"#),
            false => not_found(),
        });
        let (node, storage) = (Node::new(), private());
        let mut order = order(&node, "key");
        assert_fails(
            fetch_with(&mut at(&storage), &order),
            "401 (the request had no token; client.artifact.inst",
        );
        order.isolation.instance_metadata_url.clone_from(&metadata.url);
        order.request.headers.insert("Host".into(), "other.test".into());
        fetch_with(&mut at(&storage), &order).unwrap();
        assert_eq!(node.read("t/local/key"), "private");
        assert!(!storage.heads()[1].contains("other.test"), "a job has steered the node's token");
        order.request.headers = [("Authorization".into(), "Bearer granted".into())].into();
        fetch_with(&mut at(&storage), &order).unwrap();
        assert_eq!(metadata.heads().len(), 1, "a job with its own token has asked for the machine's");
    });
}

#[test]
fn an_accounts_key_that_only_the_agent_can_read_gets_a_token() {
    if !require_program("openssl") {
        return;
    }
    isolated(|| {
        let (node, storage) = (Node::new(), private());
        let issuer = Server::start(|_| ok(r#"{"access_token": "granted"}"#));
        let pem = run(Command::new("openssl").args(["genrsa", "2048"]));
        let key = json!({ "client_email": "a@b.test", "private_key": pem, "token_uri": issuer.url });
        let fetch = |content: String| {
            let path = node.write("data/key.json", content, 0o600);
            fetch_with(at(&storage).env("GOOGLE_APPLICATION_CREDENTIALS", path), &order(&node, "key"))
        };
        assert_fails(fetch("{}".to_owned()), "key.json: the file is not the JSON key of a service account");
        fetch(key.to_string()).unwrap();
        assert_eq!(node.read("t/local/key"), "private");
    });
}

#[test]
fn gcs_timeout_ends_a_download_and_may_be_unlimited() {
    isolated(|| {
        let (node, storage) = (Node::new(), Server::start(objects));
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let mut order = order(&node, "dir/a é");
        order.request.limits.gcs_ms = Some(u64::MAX);
        fetch_with(&mut at(&storage), &order).unwrap();
        order.request.limits.gcs_ms = Some(100);
        let mut hanging = command(PROGRAM);
        hanging.env("STORAGE_EMULATOR_HOST", silent.local_addr().unwrap().to_string());
        assert_fails(fetch_with(&mut hanging, &order), "more than 100ms (client.artifact.gcs_timeout)");
    });
}

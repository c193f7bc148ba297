//! What an HTTP server and a proxy are asked.

use crate::node::{Node, PROGRAM, assert_fails, command, fetch, fetch_with};
use crate::server::{Answer, Server, not_found, ok};

fn redirect(location: &str) -> Answer {
    (format!("302 Found\r\nLocation: {location}"), Vec::new())
}

#[test]
fn options_that_are_not_drovers_reach_the_server() {
    let (node, server) = (Node::new(), Server::start(|_| ok("content")));
    let mut order = node.order(format!("{}/a?ref=v1&depth=3&x=1&archive=false", server.url), "t/local");
    let options = [("private_token", "t"), ("x", "2"), ("filename", "b")];
    order.request.options = options.map(|(name, value)| (name.into(), value.into())).into();
    fetch(&order).unwrap();
    assert!(
        server.heads()[0].starts_with("GET /a?ref=v1&depth=3&private_token=t&x=2 "),
        "{:?}",
        server.heads()
    );
    assert_eq!(node.read("t/local/b"), "content");
    order.request.mode = artifact::Mode::File;
    order.request.destination.push("c");
    fetch(&order).unwrap();
    assert!(server.heads()[1].contains("&filename=b "), "{:?}", server.heads());
}

#[test]
fn a_directory_is_refused() {
    let node = Node::new();
    let server = Server::start(|_| ok("content"));
    let mut order = node.order(format!("{}/a", server.url), "t/local");
    order.request.mode = artifact::Mode::Dir;
    crate::node::assert_fails(fetch(&order), "HTTP cannot list a directory");
}

#[test]
fn credentials_are_decoded_and_follow_redirects_on_their_host_only() {
    let (node, other) = (Node::new(), Server::start(|_| ok("content")));
    let away = other.url.replace("127.0.0.1", "localhost");
    let server = Server::start(move |target| redirect(if target == "/a" { "/b" } else { &away }));
    let with_user = node.order(format!("{}/a", server.url.replace("//", "//u:p%40ss@")), "t/local");
    let mut with_header = with_user.clone();
    with_header.request.headers.insert("Authorization".into(), "Bearer t".into());
    fetch(&with_user).and_then(|()| fetch(&with_header)).unwrap();
    let sent = |server: &Server| -> Vec<String> {
        let value =
            |head: &String| head.lines().filter_map(|line| line.strip_prefix("authorization: ")).collect();
        server.heads().iter().map(value).collect()
    };
    assert_eq!(sent(&server), ["Basic dTpwQHNz", "Basic dTpwQHNz", "Bearer t", "Bearer t"]);
    assert_eq!(sent(&other), ["", ""]);
}

#[test]
fn redirects_are_limited() {
    let (node, server) = (Node::new(), Server::start(|_| redirect("/again")));
    assert_fails(fetch(&node.order(format!("{}/a", server.url), "t/local")), "more than 10 redirects");
}

#[test]
fn the_agents_proxy_is_used_but_not_for_loopback() {
    let (node, proxy, server) =
        (Node::new(), Server::start(|_| not_found()), Server::start(|_| ok("content")));
    let fetch = |source: &str| {
        let variables = [("HTTPS_PROXY", &proxy.url), ("http_proxy", &proxy.url)];
        fetch_with(command(PROGRAM).envs(variables), &node.order(source, "t/local"))
    };
    fetch(&format!("{}/a", server.url)).unwrap();
    // Only the proxy learns this name.
    assert_fails(fetch("https://files.invalid/a"), "proxy");
    let heads = proxy.heads();
    assert!(heads.len() == 1 && heads[0].starts_with("CONNECT files.invalid:443 "), "{heads:?}");
}

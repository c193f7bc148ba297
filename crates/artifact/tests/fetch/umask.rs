//! The modes of an artifact do not depend on the agent's umask.

use crate::node::{Node, PROGRAM, command, fetch_with, require_program};
use crate::packed;
use crate::repository::Repository;
use crate::server::{Server, ok};

/// Fetches a source under a strict and under an open umask, and compares the modes of some of its paths.
fn assert_modes(node: &Node, source: &str, modes: &[(&str, u32)]) {
    for umask in ["077", "000"] {
        let destination = format!("t/local/{umask}/in");
        let mut shell = command("sh");
        shell.args(["-c", &format!("umask {umask}; exec $0"), PROGRAM]);
        fetch_with(&mut shell, &node.order(source, &destination)).unwrap();
        for (path, mode) in [("..", 0o755), (".", 0o755)].iter().chain(modes) {
            assert_eq!(node.stat(&format!("{destination}/{path}")).0, *mode, "{source} {umask} {path}");
        }
    }
}

#[test]
fn downloads_and_implied_directories_are_readable() {
    let entries = [("d/f", 0o664, "content")];
    let server = Server::start(move |target| match target {
        "/a.tar" => ok(packed::tar(&entries)),
        "/a.zip" => ok(packed::zip(&entries)),
        _ => ok("content"),
    });
    assert_modes(&Node::new(), &format!("{}/f", server.url), &[("f", 0o644)]);
    assert_modes(&Node::new(), &format!("s3::{}/bucket/f", server.url), &[("f", 0o644)]);
    for name in ["a.tar", "a.zip"] {
        assert_modes(&Node::new(), &format!("{}/{name}", server.url), &[("d", 0o755), ("d/f", 0o664)]);
    }
}

#[test]
fn a_copied_directory_is_readable() {
    let node = Node::new();
    node.write("public/tree/d/f", "content", 0o644);
    let source = format!("file://{}", node.path("public/tree").display());
    assert_modes(&node, &source, &[("d", 0o755), ("d/f", 0o644)]);
}

#[test]
fn a_checkout_is_readable() {
    if !require_program("git") {
        return;
    }
    let node = Node::new();
    let repository = Repository::new(&node, "r");
    repository.file("d/run", "content").commit();
    assert_modes(&node, &repository.serve(), &[("d", 0o755), ("d/run", 0o755), (".git/HEAD", 0o644)]);
}

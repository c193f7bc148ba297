//! The rights of the running processes, read from outside while a server keeps them waiting.

use std::fs;
use std::process::{Child, Command};
use std::sync::{Mutex, mpsc};

use crate::node::*;
use crate::repository::Repository;
use crate::server::{Server, ok};
use eventually::blocking::eventually;

/// A fetch whose first request has arrived and is not answered before the sender is dropped.
fn waiting(node: &Node, kind: &str) -> (Child, mpsc::Sender<()>) {
    let (release, released) = mpsc::channel();
    let released = Mutex::new(released);
    let server = Server::start(move |_| {
        let _ = released.lock().unwrap().recv();
        ok("content")
    });
    let request = node.order(format!("{kind}::{}/a", server.url), "t/local").request;
    // A bare request must get the default isolation.
    let child = start(&mut command(PROGRAM), &request);
    eventually("the request arrives", || !server.heads().is_empty());
    (child, release)
}

fn field(pid: u32, file: &str, name: &str) -> Option<String> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(name))?;
    Some(value.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn descendants(parent: u32) -> Vec<u32> {
    let all = names("/proc".as_ref()).into_iter().filter_map(|name| name.parse().ok());
    let children = all.filter(|pid| field(*pid, "status", "PPid:") == Some(parent.to_string()));
    children.flat_map(|pid| [vec![pid], descendants(pid)].concat()).collect()
}

#[test]
fn the_downloader_and_git_have_no_privileges() {
    if !require_root() || !require_program("git") {
        return;
    }
    for (kind, least, memory) in [("http", 1, 512_u64 << 20), ("git", 3, 2 << 30)] {
        let node = Node::new();
        let (child, release) = waiting(&node, kind);
        let processes = descendants(child.id());
        assert!(processes.len() >= least, "{kind}: {processes:?}");
        for pid in processes {
            let status = |name| field(pid, "status", name).unwrap();
            assert_eq!(
                [status("Uid:"), status("Gid:")],
                ["65534 65534 65534 65534", "65533 65533 65533 65533"]
            );
            assert_eq!([status("Groups:"), status("NoNewPrivs:")], ["65534", "1"]);
            assert_eq!(["CapInh:", "CapPrm:", "CapEff:", "CapAmb:"].map(status), ["0000000000000000"; 4]);
            assert_eq!(field(pid, "limits", "Max data size").unwrap(), format!("{memory} {memory} bytes"));
        }
        drop(release);
        assert_eq!(finish(child).is_ok(), kind == "http");
    }
}

#[test]
fn git_ends_when_the_fetch_process_is_killed() {
    if !require_program("git") {
        return;
    }
    let node = Node::new();
    let (mut child, _release) = waiting(&node, "git");
    let processes = descendants(child.id());
    assert!(processes.len() >= 3, "{processes:?}");
    child.kill().unwrap();
    child.wait().unwrap();
    let ended = |pid: &u32| field(*pid, "status", "State:").is_none_or(|state| state.starts_with('Z'));
    eventually("every process has ended", || processes.iter().all(ended));
}

#[test]
fn certificates_that_only_the_agent_may_read_are_trusted() {
    if !require_program("openssl") || !require_program("git") {
        return;
    }
    let node = Node::new();
    let (certificate, key) = (node.write("data/certs/ca.pem", "", 0o600), node.path("data/key.pem"));
    let words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
        -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
    run(Command::new("openssl")
        .args(words.split(' '))
        .arg("-out")
        .arg(&certificate)
        .arg("-keyout")
        .arg(&key));
    Repository::new(&node, "r").commit();
    let server = Server::files_over_tls(node.path("public"), &certificate, &key);
    let (file, repository) = (format!("{}/r/readme", server.url), format!("git::{}/r/.git", server.url));
    assert!(fetch(&node.order(&file, "t/local")).is_err());
    for (variable, value, source) in [
        ("SSL_CERT_FILE", &certificate, &file),
        ("SSL_CERT_DIR", &node.path("data/certs"), &file),
        ("GIT_SSL_CAINFO", &certificate, &repository),
    ] {
        fetch_with(command(PROGRAM).env(variable, value), &node.order(source, &format!("t/{variable}")))
            .unwrap();
        assert_eq!(node.read(&format!("t/{variable}/readme")), "first");
    }
}

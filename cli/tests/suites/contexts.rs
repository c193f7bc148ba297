//! Saved connections, with a cluster from `cluster init`.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt;

use serde_json::Value;
use tests::eventually::blocking::eventually;

use crate::machine::{Machine, assert_has};

fn add(user: &Machine, founded: &Value, address: &str) -> Result<String, String> {
    user.write("stdin", founded["ManagementToken"].as_str().unwrap());
    user.run(&format!("context add -ca-pin {} prod {address} -", founded["CAPin"].as_str().unwrap()))
}

#[test]
fn a_context_is_saved_used_and_removed() {
    let ((server, founded), user) = (Machine::founder(), Machine::new());
    let (closed, named) = (user.http(), format!("localhost:{}", server.ports[0]));
    add(&user, &founded, &format!("{closed},{named}")).unwrap();
    let addresses = format!("https://{closed},https://{named},https://{}\n", server.http());
    assert_has(&user.run("context list").unwrap(), &addresses);
    for file in ["", "prod.json", "prod.pem", "current"] {
        assert_eq!(user.path("home/drover/contexts").join(file).metadata().unwrap().mode() & 0o077, 0);
    }
    assert_has(&user.run("acl token self").unwrap(), "management");
    assert_has(&user.run("context env").unwrap(), &format!("export NOMAD_ADDR=https://{named};"));
    assert_has(&user.run("ui -show-url").unwrap(), &named);

    let other = format!("context add -ca-pin {} prod {named} wrong", founded["CAPin"].as_str().unwrap());
    assert_has(&user.run(&other).unwrap_err(), "would be lost");
    assert_has(&user.run(&format!("{other} -force")).unwrap_err(), "does not accept the token");
    assert_has(&user.run("context use ../prod").unwrap_err(), "a context's name");
    user.run("context use none").unwrap();
    assert_has(&user.run("context env").unwrap_err(), "no context is in use");
    user.run("acl token self -context prod").unwrap();

    drop(server);
    assert_has(&user.run("job status -context prod").unwrap_err(), "the context \"prod\" is in use");
    user.run("context remove prod").unwrap();
    assert_eq!(user.run("context list").unwrap(), "No contexts found\n");
}

#[test]
fn only_a_server_of_the_pinned_ca_gets_the_token() {
    let ((server, founded), (stranger, _)) = (Machine::founder(), Machine::founder());
    let (user, mut node) = (Machine::new(), Machine::new());
    assert_has(&add(&user, &founded, &stranger.http()).unwrap_err(), "no token was sent");
    assert_has(&add(&user, &founded, &format!("http://{}", server.http())).unwrap_err(), "only an https://");

    let token = server.run("cluster token create -role node -quiet").unwrap();
    node.set_up(&format!("join {} {token}", server.rpc())).unwrap();
    node.start();
    eventually("the refusal of a node", || {
        let error = add(&user, &founded, &node.http()).unwrap_err();
        error.contains("not valid for name \"server.east.nomad\"").then_some(()).ok_or(error)
    });
    assert!(!user.path("home").exists());

    add(&user, &founded, &server.http()).unwrap();
    for other in [node.http(), stranger.http()] {
        let error = user.run(&format!("job status -context prod -address https://{other}")).unwrap_err();
        assert_has(&error, "failed to verify certificate");
    }
}

#[test]
fn a_url_of_another_host_gets_no_saved_token() {
    let user = Machine::new();
    user.set_up("init").unwrap();
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/v1/jobs", other.local_addr().unwrap());
    let head = std::thread::spawn(move || {
        let (mut stream, _) = other.accept().unwrap();
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head: String = lines.take_while(|line| !line.is_empty()).collect();
        stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").unwrap();
        head
    });
    user.run(&format!("operator api {url}")).unwrap();
    assert!(!head.join().unwrap().to_lowercase().contains("token"));
}

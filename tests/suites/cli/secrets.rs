//! Commands keep secrets out of a pipeline's log, a terminal's screen and a shell's history.

use std::io::{Read, Write};
use std::process::Stdio;

use crate::setups::agent::{Agent, drover, eventually};

const TOKEN: &str = "9d1f3b57-2a4c-4e86-b0d2-4f6a8c0e2b35";

#[test]
fn var_put_prints_the_items_only_on_request() {
    let agent = Agent::with_node(&["-dev"], "");
    for words in
        [&["var", "put", "app", "password=swordfish"][..], &["var", "put", "-merge", "app", "user=ada"]]
    {
        let printed: serde_json::Value = serde_json::from_str(&agent.run(words).ok()).unwrap();
        assert!(printed["ModifyIndex"].is_u64() && !printed.to_string().contains("swordfish"), "{printed}");
    }
    assert!(agent.run(&["var", "put", "-merge", "-out=json", "app", "user=bob"]).ok().contains("swordfish"));
}

#[test]
fn context_add_asks_for_the_token_and_does_not_show_it() {
    let agent = Agent::start(&["-dev", "-acl-enabled"], "");
    agent.file("token", TOKEN);
    eventually("the first token", || agent.run(&["acl", "bootstrap", "token"]).exit() == Some(0));
    let command = |words: &[&str]| {
        let mut command = drover(agent.dir.path());
        command.args(words).env("XDG_CONFIG_HOME", agent.dir.path()).env_remove("DROVER_CONTEXT");
        command
    };
    let nix::pty::OpenptyResult { master, slave } = nix::pty::openpty(None, None).unwrap();
    let mut adding = command(&["context", "add", "work", &agent.address])
        .stdin(slave.try_clone().unwrap())
        .stderr(slave)
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let (mut terminal, mut screen) = (std::fs::File::from(master), Vec::new());
    while !screen.ends_with(b"): ") {
        let mut letter = [0];
        terminal.read_exact(&mut letter).unwrap();
        screen.extend(letter);
    }
    writeln!(terminal, "{TOKEN}").unwrap();
    assert!(adding.wait().unwrap().success());
    // The terminal reports its end as an error.
    let _ended = terminal.read_to_end(&mut screen);
    assert!(!String::from_utf8_lossy(&screen).contains(TOKEN));
    assert!(command(&["acl", "token", "self"]).output().unwrap().status.success());
}

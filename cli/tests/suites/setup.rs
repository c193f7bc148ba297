//! What `cluster init` and `cluster join` decide by themselves. The manual's tests run them with a stand-in for systemd.

use std::net::TcpListener;

use serde_json::Value;

use crate::machine::{Machine, assert_has};

const PACKAGED: &str = include_str!("../../../deploy/agent.hcl");

fn assert_valid_without_warnings(machine: &Machine) {
    machine.run("config validate etc").unwrap();
    let printed = machine.read("stderr");
    let is_about_defaults =
        |line: &str| line.starts_with("These defaults") || line.contains("To keep that open");
    assert!(printed.lines().all(is_about_defaults), "{printed}");
}

#[test]
fn init_replaces_the_packaged_file_by_a_valid_one_without_secrets() {
    let machine = Machine::new();
    machine.write("etc/agent.hcl", PACKAGED);
    let printed = machine.set_up("init -json -datacenter dé\"1 -additional-name a.example.com").unwrap();
    assert_has(&machine.read("stderr"), "Docker does not respond");
    let (founded, text): (Value, _) =
        (serde_json::from_str(&printed).unwrap(), machine.read("etc/agent.hcl"));
    for secret in [&founded["ManagementToken"], &founded["BackupKey"], &founded["JoinTokens"][1]] {
        assert!(!text.contains(secret.as_str().unwrap()));
    }
    assert_valid_without_warnings(&machine);
    let config = config::load(&[machine.path("etc")], false).unwrap().config;
    assert!(config.tls.managed && config.acl.enabled && config.audit.enabled);
    assert!(config.audit.sink["file"].missing_limits().is_empty());
    assert!(!config.raw_exec_enabled() && !config.looks_for_consul());
}

#[test]
fn init_goes_on_after_an_interruption_and_keeps_edits() {
    let machine = Machine::new();
    let first = machine.set_up("init").unwrap();
    assert_has(&first, "drover agent -config /");
    for unwritten in ["etc", "home"] {
        std::fs::remove_dir_all(machine.path(unwritten)).unwrap();
    }
    assert_eq!(machine.set_up("init").unwrap(), first);
    assert_has(&machine.run("context list").unwrap(), &machine.http());

    let edited = machine.read("etc/agent.hcl").replace("dc1", "dc2");
    machine.write("etc/agent.hcl", &edited);
    assert_eq!(machine.set_up("init -datacenter dc1").unwrap(), format!("Nothing changed. {first}"));
    assert_has(&machine.read("stderr"), "-datacenter has no effect");
    assert_eq!(machine.read("etc/agent.hcl"), edited);
}

#[test]
fn a_refused_init_leaves_nothing_behind() {
    let edited = format!("{PACKAGED}# mine\n");
    for (file, text, flags, cause) in [
        ("etc/agent.hcl", edited.as_str(), "", "not the package's untouched configuration"),
        ("etc/z.hcl", "name = \"other\"", "", "does not fit -name"),
        ("etc/a.hcl", "typo = 1", "", "typo"),
        ("data/server/made-by", "", "", "data of an earlier agent"),
        ("data/client/client-id", "", "", "data of an earlier agent"),
        ("backups", "", "", "backups: Not a directory"),
        ("home", "", "", "contexts: Not a directory"),
        ("other", "", "-advertise 0.0.0.0", "not an address of this machine"),
        ("other", "", "-rpc-port 0", "cannot be 0"),
        ("other", "", "-name a/b", "name must have"),
        ("other", "", "-datacenter a\u{1b}[2Jb", "-datacenter cannot have a line feed"),
        ("other", "", "-backup-dir a\u{9b}b", "-backup-dir cannot have a line feed"),
        ("other", "", "-datacenter a${b", "-datacenter cannot have \"${\""),
        ("other", "", "-data-dir ${HOME}", "-data-dir cannot have \"${\""),
        ("other", "", "-region a${b", "-region cannot have \"${\""),
        ("other", "", "-certificate-lifetime 1s", "lifetime"),
    ] {
        let machine = Machine::new();
        machine.write(file, text);
        assert_has(&machine.set_up(&format!("init {flags}")).unwrap_err(), cause);
        assert_eq!(machine.read(file), text);
        for made in ["etc/agent.hcl", "data/cluster", "home"] {
            assert_eq!(machine.path(made).exists(), made == file, "{cause}: {made}");
        }
    }
}

#[test]
fn a_refused_join_neither_uses_nor_shows_its_token() {
    let ((first, founded), second) = (Machine::founder(), Machine::new());
    let (server, token) = (first.rpc(), founded["JoinTokens"][0].as_str().unwrap());
    let _taken = TcpListener::bind(second.rpc()).unwrap();
    second.write("two", &founded["JoinTokens"].to_string());
    for (words, cause) in [
        (format!("{server} {token}"), "-rpc-port"),
        (format!("{token} {server}"), "the token comes after it"),
        (format!("{server} {token}0"), "not a whole join token"),
        (format!("{server} -token-file {token}"), "cannot read"),
        (format!("{server} -token-file two"), "one token"),
        (format!("{server} -"), "empty"),
        (format!("-datacenter a\u{7}b {server} {token}"), "-datacenter cannot have"),
        (format!("${{SERVER}} {token}"), "the server's address cannot have"),
        (server.clone(), "give the join token"),
    ] {
        let error = second.set_up(&format!("join {words}")).unwrap_err();
        assert_has(&error, cause);
        assert!(!error.contains(token) && !second.path("data").exists(), "{error}");
    }
    assert_has(&Machine::new().set_up(&format!("join {server} {token}")).unwrap(), "a server and a node");
}

#[test]
fn join_writes_what_its_token_grants() {
    let (first, _) = Machine::founder();
    assert_has(&first.set_up("init").unwrap(), "Nothing changed");
    for (flags, expected) in
        [("node -node-pool gpu", (false, true, "gpu")), ("server", (true, false, "default"))]
    {
        let (machine, join) = (Machine::new(), format!("join {} -", first.rpc()));
        machine.write("stdin", &first.run(&format!("cluster token create -role {flags}")).unwrap());
        machine.set_up(&join).unwrap();
        assert_valid_without_warnings(&machine);
        let config = config::load(&[machine.path("etc")], false).unwrap().config;
        assert_eq!(
            (config.server.enabled, config.client.enabled, config.client.node_pool.as_str()),
            expected
        );
        assert_eq!(config.region, "east");
        assert_has(&machine.set_up(&join).unwrap(), "Nothing changed");
        assert_has(&machine.set_up("init").unwrap_err(), "already joined");
    }
}

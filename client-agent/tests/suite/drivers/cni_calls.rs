//! What CNI plugins are told, as a plugin that only records its calls sees it.

use std::path::Path;
use std::process::Command;

use client_agent::{ClientAgent, CniSettings, Options, start};
use model::job::{Cni, NetworkAsk, PortAsk};
use model::resources::AllocatedPort;
use model::{AllocId, ClientStatus};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::{RAW_EXEC, isolates, told};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::batch;

/// Keeps the last call of each command: the arguments, and then the configuration.
const PLUGIN: &str = r#"#!/bin/sh
{ echo "$CNI_ARGS"; cat; } > "$CNI_PATH/$CNI_CONTAINERID.$CNI_COMMAND"
echo '{"ips": [{"address": "192.0.2.2/24"}]}'"#;
/// Another process writes the plugins, because a file that this one holds open while it forks cannot be run.
const INSTALL: &str = r#"for name in loopback record; do printf %s "$0" > $name; chmod +x $name; done"#;

/// Starts an agent with networks of these names and versions.
async fn agent_with(home: &Home, server: &FakeServer, networks: &[(&str, Value)]) -> ClientAgent {
    let dir = home.0.path();
    assert!(Command::new("sh").args(["-c", INSTALL, PLUGIN]).current_dir(dir).status().unwrap().success());
    for (name, versions) in networks {
        let mut network = versions.clone();
        (network["name"], network["plugins"]) = (json!(name), json!([{"type": "record"}]));
        std::fs::write(dir.join(format!("{name}.conflist")), network.to_string()).unwrap();
    }
    let cni = CniSettings { plugins: vec![dir.into()], configurations: dir.into(), ..CniSettings::default() };
    start(Options { cni, ..home.options(server) }, CancellationToken::new()).await.unwrap()
}

/// Runs a job to its end, and waits until its network is released.
async fn run(server: &FakeServer, job: &str, network: NetworkAsk, end: ClientStatus) -> AllocId {
    let mut job = (*batch(job, vec![RAW_EXEC.task("true")])).clone();
    job.task_groups[0].networks = vec![network];
    let id = server.place(&job.into()).await;
    server.until(id, end).await;
    let file = Path::new("/run/netns").join(id.to_string());
    eventually("the namespace is removed", || (!file.exists()).then_some(())).await;
    id
}

fn network(name: &str) -> NetworkAsk {
    NetworkAsk { mode: format!("cni/{name}"), ..NetworkAsk::default() }
}

fn call(home: &Home, id: AllocId, command: &str) -> (String, Value) {
    let text = std::fs::read_to_string(home.0.path().join(format!("{id}.{command}"))).unwrap();
    let (args, config) = text.split_once('\n').unwrap();
    (args.to_owned(), serde_json::from_str(config).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plugins_are_called_in_the_networks_version() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let networks = [
        ("early", json!({"cniVersion": "0.3.1"})),
        ("listed", json!({"cniVersion": "0.3.1", "cniVersions": ["1.0.0", "9.0.0", "0.4.0"]})),
        ("unknown", json!({"cniVersions": ["9.0.0"]})),
    ];
    let agent = agent_with(&home, &server, &networks).await;
    for (name, version, result) in
        [("early", "0.3.1", false), ("listed", "1.0.0", true), ("unknown", "9.0.0", true)]
    {
        let id = run(&server, name, network(name), ClientStatus::Complete).await;
        assert_eq!(call(&home, id, "ADD").1["cniVersion"], version);
        assert_eq!(call(&home, id, "DEL").1.get("prevResult").is_some(), result, "{name}");
    }
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_name_breaks_the_list_of_arguments() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = agent_with(&home, &server, &[("own", json!({}))]).await;
    for (job, named) in [("plain", "NOMAD_JOB_ID=plain;"), ("a;b", ""), ("a=b", "")] {
        let id = run(&server, job, network("own"), ClientStatus::Complete).await;
        let rest = format!("NOMAD_GROUP_NAME=g;NOMAD_ALLOC_ID={id};NOMAD_REGION=global");
        assert_eq!(
            call(&home, id, "ADD").0,
            format!("IgnoreUnknown=true;NOMAD_NAMESPACE=default;{named}{rest}")
        );
    }
    let mut cni = Cni::default();
    cni.args.insert("JOB".into(), "${NOMAD_JOB_ID}".into());
    let id = run(&server, "c;d", NetworkAsk { cni: Some(cni), ..network("own") }, ClientStatus::Failed).await;
    assert_eq!(told(&server, id, r#"the argument "JOB" of the cni block has a semicolon"#).len(), 1);
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_port_that_no_plugin_maps_is_named() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = agent_with(&home, &server, &[("own", json!({}))]).await;
    for (to, events) in [(8080, 1), (0, 0)] {
        let dynamic_ports = vec![PortAsk { label: "web".into(), to, ..PortAsk::default() }];
        let id = run(
            &server,
            &format!("to-{to}"),
            NetworkAsk { dynamic_ports, ..network("own") },
            ClientStatus::Complete,
        )
        .await;
        assert_eq!(told(&server, id, "network.port has no effect").len(), events, "{to}");
    }
    agent.shutdown().await;
}

/// Like an engine, it refuses a port that another allocation has. Each command waits while the file `hold.COMMAND` exists.
const SLOW_PLUGIN: &str = r#"#!/bin/sh
cd "$CNI_PATH"; cat > /dev/null
if [ "${0##*/}" = record ]; then
    owner=$(readlink port)
    if [ $CNI_COMMAND = ADD ] && [ -n "$owner" ]; then echo '{"msg": "port is already allocated"}'; exit 1; fi
    if [ $CNI_COMMAND = ADD ]; then ln -s "$CNI_CONTAINERID" port; elif [ "$owner" != "$CNI_CONTAINERID" ]; then exit; fi
    while [ -e hold.$CNI_COMMAND ]; do sleep 0.05; done
    if [ $CNI_COMMAND = DEL ]; then rm port; fi
fi
echo '{"ips": [{"address": "192.0.2.2/24"}]}'"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_port_is_free_for_the_next_allocation_however_slowly_its_network_comes_and_goes() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = agent_with(&home, &server, &[("own", json!({}))]).await;
    let dir = home.0.path();
    assert!(
        Command::new("sh").args(["-c", INSTALL, SLOW_PLUGIN]).current_dir(dir).status().unwrap().success()
    );
    let place = async |name: &str| {
        let mut job = (*batch(name, vec![RAW_EXEC.task("true")])).clone();
        job.task_groups[0].networks = vec![network("own")];
        let port = AllocatedPort { label: "web".into(), value: 8080, ..AllocatedPort::default() };
        server.place_with(&job.into(), |alloc| alloc.resources.ports = vec![port].into()).await
    };
    for (slow, is_purged) in [("hold.ADD", false), ("hold.ADD", true), ("hold.DEL", false)] {
        std::fs::write(dir.join(slow), "").unwrap();
        let first = place("first").await;
        eventually("the plugin has the port", || dir.join("port").read_link().ok()).await;
        server.stop(first);
        server.until(first, ClientStatus::Complete).await;
        if is_purged {
            server.remove(first);
        }
        let second = place("second").await;
        // While a later allocation runs to its end, the second has time to reach the plugin too early.
        let later = RAW_EXEC.place(&server, "later", RAW_EXEC.task("sleep 1")).await;
        server.until(later, ClientStatus::Complete).await;
        std::fs::remove_file(dir.join(slow)).unwrap();
        server.until(second, ClientStatus::Complete).await;
        eventually("the port is free", || dir.join("port").read_link().is_err().then_some(())).await;
    }
    agent.shutdown().await;
}

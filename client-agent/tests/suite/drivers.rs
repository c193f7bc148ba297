//! Conformance cases that run against every driver.
//!
//! A driver that cannot run on this host (no root, no Docker engine) is skipped with a message.

mod cni;
mod cni_calls;
mod container_options;
mod container_output;
mod disk;
mod engine;
mod flood;
pub(crate) mod image;
mod many;
mod neighbours;
mod networks;
mod oom;
mod own_root;
mod podman;
mod reach;
mod registry;
mod remains;
mod resolvers;
mod second_start;
mod steps;
mod streams;

use futures::StreamExt;
use model::job::{Dns, NetworkAsk};
use model::{AllocId, ClientStatus, EventKind, Task, TaskEvent};
use require::require;
use serde_json::{Value, json};

use crate::agent::{Home, linger, processes};
use crate::client_api::get;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, task};
use remains::Remains;

#[derive(Clone, Copy)]
struct TestDriver {
    driver: &'static str,
    /// Builds the driver's configuration for a shell script.
    config: fn(&str) -> Value,
}

const RAW_EXEC: TestDriver = TestDriver { driver: "raw_exec", config: command };
const EXEC: TestDriver = TestDriver { driver: "exec", config: command };
const DOCKER: TestDriver = TestDriver { driver: "docker", config: container };

fn command(script: &str) -> Value {
    json!({"command": "/bin/sh", "args": ["-c", script]})
}

fn container(script: &str) -> Value {
    json!({"image": image::NAME, "command": "sh", "args": ["-c", script]})
}

impl TestDriver {
    fn task(&self, script: &str) -> Task {
        let mut task = task("t", self.driver, (self.config)(script));
        task.kill_timeout_ns = 10_000_000_000;
        if self.driver == "podman" {
            // Every real task has a limit. Without one, Podman 5.8 fails to report a container's usage.
            task.resources.memory_mb = 256;
        }
        task
    }

    async fn place(&self, server: &FakeServer, name: &str, task: Task) -> AllocId {
        server.place(&batch(&format!("{name}-{}", self.driver), vec![task])).await
    }
}

/// What a task has written to one of its streams.
fn output(home: &Home, id: AllocId, stream: &str) -> String {
    let path = home.allocs().join(id.to_string()).join(format!("alloc/logs/t.{stream}.0"));
    std::fs::read_to_string(path).unwrap_or_default()
}

/// Waits until a task is running and has printed that it is ready.
async fn until_ready(home: &Home, server: &FakeServer, id: AllocId) {
    until_says(home, id, "stdout", "ready").await;
    server.until(id, ClientStatus::Running).await;
}

async fn until_says(home: &Home, id: AllocId, stream: &str, text: &str) {
    let says = || output(home, id, stream).contains(text).then_some(());
    eventually(&format!("{id} says {text:?}"), says).await;
}

/// The exit codes in the task's events.
fn exits(server: &FakeServer, id: AllocId) -> Vec<i64> {
    let state = server.task(id, "t").unwrap_or_default();
    state
        .events
        .iter()
        .filter(|event| event.kind == EventKind::Terminated)
        .map(|event| event.exit_code)
        .collect()
}

/// The messages of the task's events that contain a text.
fn told(server: &FakeServer, id: AllocId, text: &str) -> Vec<String> {
    let events = server.task(id, "t").unwrap_or_default().events.into_iter();
    events.map(|event| event.display_message.clone()).filter(|message| message.contains(text)).collect()
}

/// The cases that do not kill the agent.
async fn lives(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut ids = Vec::new();

    let script =
        "echo \"$NOMAD_TASK_NAME $OWN $(ls /proc/self/fd | wc -l)\"; echo wrong >&2; sleep 0.2; exit 3";
    let mut asked = kit.task(script);
    asked.env.insert("OWN".into(), "mine".into());
    let id = kit.place(&server, "exit", asked).await;
    server.until(id, ClientStatus::Failed).await;
    assert_eq!(exits(&server, id), [3], "{}", kit.driver);
    // A task has only four open descriptors: the standard streams and the directory being listed.
    until_says(&home, id, "stdout", "t mine 4\n").await;
    until_says(&home, id, "stderr", "wrong\n").await;
    ids.push(id);

    let id = kit.place(&server, "absent", task("t", kit.driver, absent(kit))).await;
    server.until(id, ClientStatus::Failed).await;
    let events = server.task(id, "t").unwrap().events;
    assert!(events.iter().any(|event| event.kind == EventKind::DriverFailure), "{events:?}");
    ids.push(id);

    let script = "trap 'exit 5' USR1; echo ready; while :; do sleep 0.05; done";
    let id = kit.place(&server, "signal", kit.task(script)).await;
    until_ready(&home, &server, id).await;
    let target = format!("/v1/client/allocation/{id}/signal");
    assert_eq!(get(&agent, "POST", &target, r#"{"Task": "t", "Signal": "SIGUSR1"}"#).await.0, 200);
    server.until(id, ClientStatus::Failed).await;
    assert_eq!(exits(&server, id), [5], "{}", kit.driver);
    ids.push(id);

    // The child has left the task's session: it ends with the task all the same.
    let script = "setsid sleep 600 & trap 'echo bye; exit 0' INT TERM; echo ready; while :; do count=0; while [ $count -lt 2000 ]; do count=$((count + 1)); done; sleep 0.05; done";
    let id = kit.place(&server, "obeys", kit.task(script)).await;
    until_ready(&home, &server, id).await;
    let inside = ["sh", "-c", "echo $NOMAD_TASK_NAME; exit 4"];
    assert_eq!(beside(&agent, id, &inside).await, ("t\n".to_owned(), Some(4)), "{}", kit.driver);
    until_uses(&agent, id).await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert_eq!(exits(&server, id), [0], "{}", kit.driver);
    until_says(&home, id, "stdout", "bye").await;
    ids.push(id);

    let mut asked = kit.task("trap '' INT TERM; echo ready; while :; do sleep 0.05; done");
    asked.kill_timeout_ns = 200_000_000;
    let id = kit.place(&server, "resists", asked).await;
    until_ready(&home, &server, id).await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert_eq!(exits(&server, id), [137], "{}", kit.driver);
    let events = server.task(id, "t").unwrap().events;
    let told = |event: &TaskEvent| event.display_message.contains("Waiting 200ms before force killing");
    assert!(events.iter().any(told), "{events:?}");
    ids.push(id);

    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &ids).until_none().await;
    agent.shutdown().await;
}

/// Waits until the agent reports memory and CPU time, which the kernel counts in steps of 10 ms.
async fn until_uses(agent: &client_agent::ClientAgent, id: AllocId) {
    let path = format!("/v1/client/allocation/{id}/stats");
    let mut looks = 0;
    loop {
        let (_, text) = get(agent, "GET", &path, "").await;
        let told: Value = serde_json::from_str(&text).unwrap();
        let used = &told["Tasks"]["t"]["ResourceUsage"];
        assert!(used["MemoryStats"]["Usage"].as_u64().unwrap() > 0, "{text}");
        if used["CpuStats"]["Percent"].as_f64().unwrap() > 0.0 {
            return;
        }
        looks += 1;
        assert!(looks < 100, "{text}");
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
}

fn absent(kit: TestDriver) -> Value {
    let mut config = (kit.config)("");
    config["command"] = json!("/bin/absent");
    config
}

/// Executes a command in the task and returns its output and exit code.
async fn beside(agent: &client_agent::ClientAgent, id: AllocId, words: &[&str]) -> (String, Option<i64>) {
    let command: String =
        serde_json::to_string(words).unwrap().bytes().map(|byte| format!("%{byte:02x}")).collect();
    let (_input, said) = tokio::sync::mpsc::channel(1);
    let target = format!("/v1/client/allocation/{id}/exec?task=t&command={command}");
    let mut answer = agent.open_stream(&target, said).await;
    let (mut text, mut code) = (String::new(), None);
    while let Some(message) = answer.body.next().await {
        let message: Value = serde_json::from_slice(&message).unwrap();
        if let Some(data) = message["stdout"]["data"].as_str() {
            use base64::Engine;
            let bytes = base64::engine::general_purpose::STANDARD.decode(data).unwrap();
            text.push_str(std::str::from_utf8(&bytes).unwrap());
        }
        code = message["result"]["exit_code"].as_i64().or(code);
    }
    (text, code)
}

/// Agents are killed at any step of a start; every task runs once, and the next agent finds it.
async fn survives(kit: TestDriver) {
    const NOTE: &str = "echo x >> $NOMAD_ALLOC_DIR/data/starts; ";
    let (home, server) = (Home::new(), FakeServer::start().await);
    let first = home.process(&server);
    server.node_id().await;
    first.kill();
    let starts = |id: AllocId| {
        let path = home.allocs().join(id.to_string()).join("alloc/data/starts");
        std::fs::read_to_string(path).unwrap_or_default().lines().count()
    };
    let mut ids = Vec::new();
    for round in 0..6 {
        let script = format!("{NOTE} trap 'exit 0' INT TERM; while :; do sleep 0.05; done");
        ids.push(kit.place(&server, &format!("long{round}"), kit.task(&script)).await);
        let agent = home.process(&server);
        linger(40 * round);
        agent.kill();
    }
    let agent = home.process(&server);
    for id in &ids {
        server.until(*id, ClientStatus::Running).await;
        eventually("it has noted its start", || (starts(*id) > 0).then_some(())).await;
    }
    for id in &ids {
        server.stop(*id);
        server.until(*id, ClientStatus::Complete).await;
        assert_eq!((starts(*id), exits(&server, *id)), (1, vec![0]), "{}", kit.driver);
    }
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &ids).until_none().await;
    drop(agent);
}

/// A task that is shutting down gets no second signal from the next agent.
async fn is_signalled_once(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let first = home.process(&server);
    let script = "trap 'echo signal' INT TERM; echo ready; while :; do sleep 0.05; done";
    let id = kit.place(&server, "slow", kit.task(script)).await;
    until_ready(&home, &server, id).await;
    server.stop(id);
    until_says(&home, id, "stdout", "signal").await;
    if [DOCKER.driver, "podman"].contains(&kit.driver) {
        let note = home.allocs().join(format!("{id}/.drover/t/docker.stop"));
        eventually("the note of the signal", || note.metadata().ok().filter(|note| note.len() > 0)).await;
    }
    first.kill();
    let _second = home.process(&server);
    server.until(id, ClientStatus::Complete).await;
    assert_eq!(output(&home, id, "stdout"), "ready\nsignal\n", "{}", kit.driver);
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &[id]).until_none().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_agent_repeats_no_kill_signal() {
    let container = async {
        if image::made() {
            is_signalled_once(DOCKER).await;
        }
    };
    tokio::join!(is_signalled_once(RAW_EXEC), container);
}

/// Killing a supervisor kills its task, including processes that left the session.
async fn loses_its_supervisor(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let id = kit.place(&server, "lost", kit.task("setsid sleep 600 & echo ready; sleep 600")).await;
    until_ready(&home, &server, id).await;
    let control = format!("{id}/.drover");
    for supervisor in processes(&control) {
        let pid = nix::unistd::Pid::from_raw(supervisor);
        nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGKILL).unwrap();
    }
    server.until(id, ClientStatus::Failed).await;
    assert_eq!(exits(&server, id), [137], "{}", kit.driver);
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &[id]).until_none().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dev_agent_shutdown_leaves_no_mount() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let id = RAW_EXEC.place(&server, "ends", RAW_EXEC.task("sleep 600")).await;
    server.until(id, ClientStatus::Running).await;
    agent.shutdown().await;
    std::fs::remove_dir_all(home.allocs()).unwrap();
    Remains::of(&home, &[id]).until_none().await;
}

/// Tasks may make device files; none of them may lead to a device of the machine.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn device_files_of_exec_tasks_do_nothing() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let script = "for dir in '' /local /secrets /private /tmp /alloc/data /dev /dev/shm /usr /etc; do \
                  mknod $dir/made c 1 5 || exit 1; head -c 1 $dir/made && exit 2; done; head -c 1 /dev/zero";
    let id = EXEC.place(&server, "devices", EXEC.task(script)).await;
    eventually("it has ended", || Some(exits(&server, id)).filter(|exits| !exits.is_empty())).await;
    assert_eq!(exits(&server, id), [0], "{}", output(&home, id, "stderr"));
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exec_tasks_use_the_groups_dns_settings() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let task = EXEC.task("cat /etc/resolv.conf; echo x > /etc/resolv.conf || echo kept");
    let mut job = (*batch("names", vec![task])).clone();
    let dns = Dns {
        servers: vec!["192.0.2.53".into()].into(),
        searches: vec!["${node.datacenter}.test".into()].into(),
        ..Dns::default()
    };
    job.task_groups[0].networks = vec![NetworkAsk { dns: Some(dns), ..NetworkAsk::default() }];
    let id = server.place(&std::sync::Arc::new(job)).await;
    server.until(id, ClientStatus::Complete).await;
    let said = output(&home, id, "stdout");
    assert!(
        said.starts_with("search dc1.test\nnameserver 192.0.2.53\n") && said.ends_with("kept\n"),
        "{said}"
    );
    agent.shutdown().await;
}

#[track_caller]
fn isolates() -> bool {
    require("root", nix::unistd::geteuid().is_root())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn raw_exec_conforms() {
    lives(RAW_EXEC).await;
    survives(RAW_EXEC).await;
    if isolates() {
        // Without control groups the agent finds only what is still in the supervisor's session.
        loses_its_supervisor(RAW_EXEC).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exec_conforms() {
    if isolates() {
        lives(EXEC).await;
        survives(EXEC).await;
        loses_its_supervisor(EXEC).await;
    }
}

/// The mock driver runs nothing, so only starts and ends can be tried.
#[tokio::test]
async fn mock_driver_conforms() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let place = async |name: &str, config: Value| {
        server.place(&batch(name, vec![task("t", "mock_driver", config)])).await
    };
    let id = place("exit", json!({"run_for": "10ms", "exit_code": 3})).await;
    let endless = place("endless", json!({"run_for": "1h"})).await;
    server.until(id, ClientStatus::Failed).await;
    assert_eq!(exits(&server, id), [3]);
    server.until(endless, ClientStatus::Running).await;
    server.stop(endless);
    server.until(endless, ClientStatus::Complete).await;
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &[id, endless]).until_none().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn docker_conforms() {
    if image::made() {
        lives(DOCKER).await;
        survives(DOCKER).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_container_of_a_network_is_found_again_and_removed() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let mut job =
        (*batch("network", vec![DOCKER.task("trap 'exit 0' TERM; echo ready; sleep 600 & wait")])).clone();
    job.task_groups[0].networks = vec![NetworkAsk { mode: "none".into(), ..NetworkAsk::default() }];
    let id = server.place(&std::sync::Arc::new(job)).await;
    until_ready(&home, &server, id).await;
    agent.kill();
    let _agent = home.process(&server);
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    let log = std::fs::read_to_string(home.0.path().join("agent.log")).unwrap();
    assert!(!log.contains("cannot recover the allocation's network"), "{log}");
    Remains::of(&home, &[id]).until_idle().await;
}

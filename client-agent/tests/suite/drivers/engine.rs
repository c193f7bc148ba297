//! A Docker engine of the test's own, restarted under running tasks.

use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use client_agent::{ClientAgent, DockerSettings, Options, start};
use model::job::NetworkAsk;
use model::{ClientStatus, EventKind, Task, TaskRunState};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use require::require;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio_util::sync::CancellationToken;

use super::{DOCKER, image, isolates, output, until_ready};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell};

/// Prints numbered lines. While the file `hold` exists, it prints none, and the file `held` has the last number.
const COUNTING: &str = "trap 'exit 0' TERM; echo ready; number=0; while :; do \
    if [ -e /alloc/hold ]; then echo $number >/alloc/held; \
    else number=$((number + 1)); echo line $number; [ ! -e /alloc/held ] || rm /alloc/held; fi; sleep 0.05; done";

/// Keeps its containers in a directory of its own.
struct Engine {
    dir: TempDir,
    /// Leave containers running when the engine ends.
    keeps: bool,
    process: Option<Child>,
}

impl Engine {
    async fn start(keeps: bool) -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("daemon.json"), "{}").unwrap();
        let mut engine = Engine { dir, keeps, process: None };
        engine.resume().await;
        engine
    }

    fn socket(&self) -> String {
        format!("unix://{}", self.path("engine.sock").display())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    async fn resume(&mut self) {
        // Use a separate network namespace: an engine configured without a bridge would delete the host engine's.
        let mut command = Command::new("unshare");
        command.args(["--net", "dockerd"]);
        for (option, name) in [
            ("config-file", "daemon.json"),
            ("data-root", "data"),
            ("exec-root", "exec"),
            ("pidfile", "engine.pid"),
        ] {
            command.arg(format!("--{option}={}", self.path(name).display()));
        }
        command.args(["--host", &self.socket(), "--bridge=none", "--iptables=false", "--storage-driver=vfs"]);
        command.arg(format!("--live-restore={}", self.keeps));
        let log = std::fs::File::options().create(true).append(true).open(self.path("log")).unwrap();
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        self.process = Some(command.spawn().unwrap());
        eventually("the engine answers", || self.docker(&["version"]).then_some(())).await;
    }

    async fn pause(&mut self) {
        let mut process = self.process.take().unwrap();
        kill(Pid::from_raw(i32::try_from(process.id()).unwrap()), Signal::SIGTERM).unwrap();
        eventually("the engine has ended", || process.try_wait().unwrap()).await;
    }

    /// The standard output of a container, as the engine has stored it.
    fn log_of(&self, container: &str) -> String {
        let mut command = Command::new("docker");
        let read = command.env("DOCKER_HOST", self.socket()).args(["logs", container]).output().unwrap();
        String::from_utf8(read.stdout).unwrap()
    }

    fn docker(&self, args: &[&str]) -> bool {
        let mut command = Command::new("docker");
        command.env("DOCKER_HOST", self.socket()).args(args).stdout(Stdio::null()).stderr(Stdio::null());
        command.status().unwrap().success()
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        if let Some(mut process) = self.process.take() {
            // Remove containers left by a failed test, which would outlive the engine.
            let mut command = Command::new("sh");
            command.env("DOCKER_HOST", self.socket()).args(["-c", "docker rm -f $(docker ps -aq)"]);
            let _ = command.stdout(Stdio::null()).stderr(Stdio::null()).status();
            let _ = kill(Pid::from_raw(process.id().cast_signed()), Signal::SIGTERM);
            let _ = process.wait();
        }
        // The engine leaves its directory mounted on itself, and the networks of containers.
        client_agent::detach_below(self.dir.path());
    }
}

/// A container task without a network, since the test's engine has none to give.
fn container(script: &str) -> Task {
    let mut task = DOCKER.task(script);
    task.config.insert("network_mode".into(), json!("none"));
    task
}

async fn agent_with(engine: &Engine, home: &Home, server: &FakeServer) -> ClientAgent {
    let config = [("endpoint".to_owned(), Value::from(engine.socket()))].into();
    let options = Options { docker: DockerSettings::read(&config).unwrap(), ..home.options(server) };
    start(options, CancellationToken::new()).await.unwrap()
}

/// True where an engine can be started.
fn installed() -> bool {
    let found =
        std::env::split_paths(&std::env::var_os("PATH").unwrap()).any(|dir| dir.join("dockerd").is_file());
    require("dockerd", found) && isolates() && image::made()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn live_restored_containers_are_reattached() {
    if !installed() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let mut engine = Engine::start(true).await;
    assert!(image::made_in(Some(&engine.socket())));
    let agent = agent_with(&engine, &home, &server).await;
    let lasting = DOCKER.place(&server, "lasting", container(COUNTING)).await;
    let talking = DOCKER.place(&server, "talking", container(COUNTING)).await;
    let ending = DOCKER.place(&server, "ending", container(COUNTING)).await;
    for id in [lasting, talking, ending] {
        until_ready(&home, &server, id).await;
    }
    // An engine that ends drops what it has read from a container and not yet stored. So only a container that is silent
    // at that moment keeps all its lines, and of the other one the agent must have all that the engine has.
    let lines = |id| output(&home, id, "stdout").lines().count();
    let shared = home.allocs().join(lasting.to_string()).join("alloc");
    std::fs::write(shared.join("hold"), "").unwrap();
    let printed = || std::fs::read_to_string(shared.join("held")).ok()?.trim().parse::<usize>().ok();
    eventually("a silent container", || printed() == Some(lines(lasting) - 1)).await;
    engine.pause().await;
    std::fs::remove_file(shared.join("hold")).unwrap();
    eventually("a line while the engine is away", || !shared.join("held").exists()).await;
    // The stop takes effect when the engine is back.
    server.stop(ending);
    let killing = || {
        server.task(ending, "t")?.events.iter().any(|event| event.kind == EventKind::Killing).then_some(())
    };
    eventually("the agent has been told to end it", killing).await;
    let before = [lasting, talking].map(lines);
    engine.resume().await;
    server.until(ending, ClientStatus::Complete).await;
    eventually("output goes on", || lines(lasting) > before[0] + 20 && lines(talking) > before[1] + 20).await;
    let stored = engine.log_of(&format!("t-{talking}"));
    for id in [lasting, talking] {
        server.stop(id);
        server.until(id, ClientStatus::Complete).await;
    }
    let text = output(&home, lasting, "stdout");
    let expected = (1..lines(lasting)).map(|number| format!("line {number}"));
    assert!(text.lines().skip(1).eq(expected), "lines are lost or came twice: {text}");
    let text = output(&home, talking, "stdout");
    assert!(stored.lines().count() > before[1] && text.starts_with(&stored), "{text}\nis not\n{stored}");
    assert_eq!(server.task(lasting, "t").unwrap().restarts, 0);
    server.change(|inner| inner.allocs.clear());
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn containers_that_die_with_the_engine_restart() {
    if !installed() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let mut engine = Engine::start(false).await;
    assert!(image::made_in(Some(&engine.socket())));
    let agent = agent_with(&engine, &home, &server).await;
    let mut task = container("trap 'exit 143' TERM; echo ready; sleep 600 & wait");
    task.restart_policy.attempts = 1;
    let id = DOCKER.place(&server, "restarted", task).await;
    until_ready(&home, &server, id).await;
    engine.pause().await;
    engine.resume().await;
    let again =
        || server.task(id, "t").filter(|task| task.restarts == 1 && task.state == TaskRunState::Running);
    let events = eventually("it runs again", again).await.events;
    let told = events.iter().find(|event| event.kind == EventKind::Terminated).unwrap();
    assert!(told.display_message.contains("live-restore"), "{told:?}");
    server.change(|inner| inner.allocs.clear());
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn allocations_that_start_together_import_one_pause_image() {
    if !installed() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let engine = Engine::start(false).await;
    let agent = agent_with(&engine, &home, &server).await;
    let mut job = (*batch("together", vec![shell("t", "true")])).clone();
    job.task_groups[0].networks = vec![NetworkAsk { mode: "none".into(), ..NetworkAsk::default() }];
    let job = job.into();
    for id in futures::future::join_all((0..4).map(|_| server.place(&job))).await {
        server.until(id, ClientStatus::Complete).await;
    }
    let images = Command::new("docker").env("DOCKER_HOST", engine.socket()).args(["images", "-aq"]).output();
    assert_eq!(String::from_utf8(images.unwrap().stdout).unwrap().lines().count(), 1);
    agent.shutdown().await;
}

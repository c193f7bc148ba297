//! The `podman` driver against a real Podman, which `tests/runs/with-podman` provides in the soak.

use std::io::Read;
use std::net::TcpStream;
use std::sync::{Arc, LazyLock};

use client_agent::{DockerSettings, start};
use model::job::{Dns, LogConfig, NetworkAsk};
use model::resources::AllocatedPort;
use model::{ClientStatus, Task};
use require::require;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::{EXEC, Remains, TestDriver, container, flood, image, lives, output, steps, survives, told};
use super::{until_ready, until_says};
use crate::agent::{Home, podman_socket};
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::batch;

const PODMAN: TestDriver = TestDriver { driver: "podman", config: container };
const SERVE: &str = "trap 'exit 0' INT TERM; nc -ll -p 8080 -e echo served & echo ready; wait";
const FETCH: &str = "until nc 127.0.0.1 8080 | grep served; do sleep 0.1; done";

#[track_caller]
fn is_there() -> bool {
    static IMAGE: LazyLock<bool> = LazyLock::new(|| image::made_in(podman_socket().as_deref()));
    let there = require("a Podman service in DROVER_PODMAN", podman_socket().is_some());
    assert!(!there || *IMAGE, "Podman does not take the image");
    there
}

fn task(name: &str, script: &str, options: Value) -> Task {
    let mut task = Task { name: name.to_owned(), ..PODMAN.task(script) };
    task.config.extend(options.as_object().unwrap().clone());
    task
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_conforms() {
    if is_there() {
        lives(PODMAN).await;
        survives(PODMAN).await;
        flood::keep_limits(PODMAN).await;
        flood::no_line_is_lost_when_podman_replaces_its_file(PODMAN).await;
        super::second_start::of_a_container(PODMAN).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_survives_kills_at_every_step() {
    if is_there() {
        steps::survive_every_step(PODMAN).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_applies_the_options_of_a_task() {
    if !is_there() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    std::fs::write(home.0.path().join("note"), "mounted").unwrap();
    let script = "echo $(hostname) $(pwd) $(cat /note) $(head -c 3 /dev/own | wc -c) $FAKE $(ulimit -n) \
                  $(grep -c '^tmpfs /scratch' /proc/mounts) $(df -k /dev/shm | awk 'END {print $2}') \
                  $(grep CapBnd /proc/self/status) $(grep db.test /etc/hosts) $(touch /a 2>/dev/null || echo read-only)";
    let options = json!({
        "image": format!("docker://{}", image::NAME), "hostname": "box", "working_dir": "/local",
        "volumes": [format!("{}/note:/note:ro", home.0.path().display())], "tmpfs": ["/scratch"], "shm_size": "2m",
        "devices": ["/dev/zero:/dev/own", "example.com/fake=one"], "ulimit": {"nofile": "77:77"},
        "cap_drop": ["ALL"], "cap_add": ["NET_ADMIN"], "extra_hosts": ["db.test:192.0.2.7"], "readonly_rootfs": true,
        "memory_reservation": "8m", "memory_swap": "1g", "pids_limit": 50, "cpu_hard_limit": true, "labels": {"a": "b"},
    });
    let id = PODMAN.place(&server, "options", task("t", script, options)).await;
    let ended =
        || server.status(id).filter(|status| matches!(status, ClientStatus::Complete | ClientStatus::Failed));
    assert_eq!(eventually("its end", ended).await, ClientStatus::Complete, "{:?}", told(&server, id, ""));
    let expected =
        "box /local mounted 3 one 77 1 2048 CapBnd: 0000000000001000 192.0.2.7 db.test read-only\n";
    assert_eq!(output(&home, id, "stdout"), expected);

    // The only registry that this Podman reaches without TLS.
    let registry = crate::images::registry::serve_at("127.0.0.1:25000").await;
    let options = json!({
        "image": format!("{registry}/box:1"), "auth": {"username": "u", "password": "p"},
        "command": "/busybox", "args": ["false"],
    });
    let id = PODMAN.place(&server, "pulled", task("t", "", options)).await;
    server.until(id, ClientStatus::Failed).await;
    let events = told(&server, id, "").join("\n");
    assert!(events.contains("Podman container exited with non-zero exit code: 1"), "{events}");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_keeps_output_whole_also_without_an_agent() {
    if !is_there() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let script = "echo ready; until [ -e /alloc/data/go ]; do sleep 0.1; done; \
                  head -c 40000 /dev/zero | tr '\\0' a; echo; seq 1 3000; printf end; touch /alloc/data/done";
    let mut ids = Vec::new();
    for (tty, end) in [(false, "\n"), (true, "\r\n")] {
        let mut task = task("t", script, json!({"tty": tty}));
        task.log_config =
            LogConfig { max_files: 2, max_file_size_mb: 10, disabled: false, stays_on_node: false };
        let id = PODMAN.place(&server, &format!("output-{tty}"), task).await;
        until_ready(&home, &server, id).await;
        ids.push((id, end));
    }
    agent.kill();
    for (id, _) in &ids {
        let data = home.allocs().join(format!("{id}/alloc/data"));
        std::fs::write(data.join("go"), "").unwrap();
        eventually("the end of the output", || data.join("done").exists().then_some(())).await;
    }
    let _agent = home.process(&server);
    for (id, end) in ids {
        server.until(id, ClientStatus::Complete).await;
        let numbers: String = (1..=3000).map(|number| format!("{number}{end}")).collect();
        let said = output(&home, id, "stdout");
        let whole = format!("ready{end}{}{end}{numbers}end", "a".repeat(40_000));
        assert!(said == whole, "{end:?}: {:.300}", said.replace("aaaa", ""));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_publishes_ports_and_joins_the_network_of_a_task() {
    if !is_there() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut follower = task("t", FETCH, json!({"network_mode": "task:web"}));
    follower.lifecycle = serde_json::from_value(json!({"hook": "poststart"})).unwrap();
    let job = batch("ports", vec![task("web", SERVE, json!({"ports": ["http"]})), follower]);
    let port = AllocatedPort {
        label: "http".into(),
        value: 28_080,
        to: 8080,
        host_ip: "127.0.0.1".into(),
        ..Default::default()
    };
    let id = server.place_with(&job, |alloc| alloc.resources.ports = vec![port].into()).await;
    eventually("the second task reaches the first", || {
        match output(&home, id, "stdout").contains("served") {
            true => Ok(()),
            false => Err(format!(
                "{:?} {}",
                ["web", "t"].map(|name| server.task(id, name)),
                output(&home, id, "stderr")
            )),
        }
    })
    .await;
    let mut answer = String::new();
    TcpStream::connect("127.0.0.1:28080").unwrap().read_to_string(&mut answer).unwrap();
    assert_eq!(answer, "served\n");
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn podman_joins_a_bridge_that_docker_or_cni_has_made() {
    let has_plugins = std::path::Path::new("/usr/lib/cni/bridge").exists();
    if !is_there() || !image::made() || !require("containernetworking-plugins", has_plugins) {
        return;
    }
    for by_docker in [true, false] {
        let (home, server) = (Home::new(), FakeServer::start().await);
        let mut options = home.options(&server);
        options.docker = DockerSettings::read(&[("enabled".to_owned(), json!(by_docker))].into()).unwrap();
        let agent = start(options, CancellationToken::new()).await.unwrap();
        let web = Task { name: "web".into(), ..EXEC.task(&SERVE.replace("nc ", "busybox nc ")) };
        let script = format!("hostname; grep nameserver /etc/resolv.conf; {FETCH}");
        let mut job = (*batch("bridge", vec![web, task("t", &script, json!({}))])).clone();
        let dns = Some(Dns { servers: vec!["192.0.2.53".into()].into(), ..Dns::default() });
        job.task_groups[0].networks = vec![NetworkAsk {
            mode: "bridge".into(),
            hostname: "group".into(),
            dns,
            ..NetworkAsk::default()
        }];
        let id = server.place(&Arc::new(job)).await;
        until_says(&home, id, "stdout", "group\nnameserver 192.0.2.53\nserved\n").await;
        server.stop(id);
        server.until(id, ClientStatus::Complete).await;
        Remains::of(&home, &[id]).until_idle().await;
        agent.shutdown().await;
    }
}

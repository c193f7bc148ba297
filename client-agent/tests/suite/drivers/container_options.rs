//! Options that the driver has to translate for the engine, as a container sees them.

use std::process::Command;

use model::ClientStatus;
use model::job::NetworkAsk;
use model::resources::{AllocatedPort, TaskResources};
use serde_json::json;

use super::{DOCKER, Remains, image, output, told, until_ready};
use crate::agent::Home;
use crate::fake_server::FakeServer;
use crate::jobs::batch;

/// The test's busybox with `STOPSIGNAL 10`. It is kept for later runs.
const IMAGE: &str = "drover-stops-on-10:1";
const MAKE: &str = "docker image inspect $1 && exit; made=$(docker create --stop-signal 10 $0 sh) || exit; \
                    docker commit $made $1; status=$?; docker rm $made; exit $status";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn translated_options_reach_the_container() {
    if !image::made() {
        return;
    }
    assert!(Command::new("sh").args(["-c", MAKE, image::NAME, IMAGE]).output().unwrap().status.success());
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let profile = home.0.path().canonicalize().unwrap().join("no-mkdir.json");
    let calls = json!([{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]);
    std::fs::write(&profile, json!({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": calls}).to_string())
        .unwrap();
    let mut task = DOCKER.task(
        "cat /sys/class/net/eth0/address; mkdir /tmp/x || echo refused; echo $NOMAD_PORT_http; \
         trap 'echo got 10; exit 0' USR1; trap 'exit 0' TERM; echo ready; sleep 600 & wait",
    );
    task.kill_timeout_ns = 30_000_000_000;
    task.config.extend([
        ("image".to_owned(), json!(format!("https://{IMAGE}"))),
        ("mac_address".to_owned(), json!("02:42:00:00:77:78")),
        ("security_opt".to_owned(), json!([format!("seccomp={}", profile.display())])),
        ("port_map".to_owned(), json!({"http": 8080})),
    ]);
    // With port 0 the engine chooses a free one.
    let port =
        AllocatedPort { label: "http".into(), host_ip: "127.0.0.1".into(), ..AllocatedPort::default() };
    let id = server
        .place_with(&batch("options", vec![task]), |alloc| alloc.resources.ports = vec![port].into())
        .await;
    until_ready(&home, &server, id).await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert_eq!(output(&home, id, "stdout"), "02:42:00:00:77:78\nrefused\n8080\nready\ngot 10\n");
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_engine_gets_the_larger_memory_limit_and_the_named_propagation() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = DOCKER.task("trap 'exit 0' TERM; echo ready; sleep 600 & wait");
    let mount = json!({"type": "bind", "source": "local", "target": "/t", "bind_options": {"propagation": "private"}});
    task.config.extend([("memory_hard_limit".to_owned(), json!(100)), ("mount".to_owned(), mount)]);
    let granted = |alloc: &mut model::Allocation| {
        let own = TaskResources { memory_mb: 64, memory_max_mb: 256, ..TaskResources::default() };
        alloc.resources.tasks.insert("t".into(), own);
    };
    let id = server.place_with(&batch("limits", vec![task]), granted).await;
    until_ready(&home, &server, id).await;
    let format = "{{.HostConfig.Memory}} {{(index .HostConfig.Mounts 0).BindOptions.Propagation}}";
    let found = Command::new("docker").args(["inspect", "-f", format, &format!("t-{id}")]).output().unwrap();
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert_eq!(String::from_utf8(found.stdout).unwrap(), format!("{} private\n", 256 << 20));
    assert_eq!(told(&server, id, r#""memory_hard_limit" has no effect"#).len(), 1);
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ports_without_effect_are_named() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let (agent, mut ids) = (home.agent(&server).await, Vec::new());
    for (group, own, label, why) in [
        ("bridge", "", "typo", Some(r#"the network block has no port "typo""#)),
        ("bridge", "", "web", None),
        ("host", "none", "web", Some("the container has no network")),
        ("host", "host", "web", Some(r#"the machine's network does not map the port "web" to 80"#)),
    ] {
        let mut task = DOCKER.task("true");
        task.config.extend([("ports".to_owned(), json!([label])), ("network_mode".to_owned(), json!(own))]);
        let mut job = (*batch(&format!("ports-{}", ids.len()), vec![task])).clone();
        job.task_groups[0].networks = vec![NetworkAsk { mode: group.into(), ..NetworkAsk::default() }];
        // With port 0 the engine chooses a free one.
        let port =
            AllocatedPort { label: "web".into(), to: 80, host_ip: "127.0.0.1".into(), ..Default::default() };
        let id = server.place_with(&job.into(), |alloc| alloc.resources.ports = vec![port].into()).await;
        server.until(id, ClientStatus::Complete).await;
        let expected = why.map(|why| format!(r#"Option "ports" has no effect: {why}"#));
        assert_eq!(told(&server, id, "no effect"), Vec::from_iter(expected));
        ids.push(id);
    }
    Remains::of(&home, &ids).until_idle().await;
    agent.shutdown().await;
}

//! Consul-style service checks, all of which the agent runs itself.

mod peers;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::job::{CheckRestart, Service, ServiceCheck};
use model::wire::{List, Ns};
use model::{ClientStatus, EventKind};
use serde_json::Value;

use crate::agent::Home;
use crate::client_api::get;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell};

const SECOND: Ns = Ns(1_000_000_000);

fn check(name: &str, kind: &str, port: u16) -> ServiceCheck {
    ServiceCheck {
        name: name.into(),
        kind: kind.into(),
        port_label: port.to_string(),
        interval: SECOND,
        timeout: SECOND,
        path: "/".into(),
        ..ServiceCheck::default()
    }
}

fn script(name: &str, text: &str) -> ServiceCheck {
    ServiceCheck {
        command: "/bin/sh".into(),
        args: List(vec!["-c".into(), text.into()]),
        task_name: "main".into(),
        ..check(name, "script", 1)
    }
}

fn service(checks: Vec<ServiceCheck>) -> Service {
    Service {
        name: "web".into(),
        provider: "consul".into(),
        address: "127.0.0.1".into(),
        port_label: "1".into(),
        checks: List(checks),
        ..Service::default()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_check_type_reports_its_result() {
    let (web, grpc, encrypted) = (peers::web().await, peers::grpc().await, peers::encrypted_grpc().await);
    let https = |name: &str| ServiceCheck { protocol: "https".into(), ..check(name, "http", web) };
    let health = |name: &str, service: &str| ServiceCheck {
        grpc_service: service.into(),
        ..check(name, "grpc", grpc)
    };
    let checks = vec![
        ServiceCheck { tls_skip_verify: true, tls_server_name: "checked.test".into(), ..https("any") },
        https("strict"),
        health("whole", ""),
        health("down", "down"),
        ServiceCheck { grpc_use_tls: true, tls_skip_verify: true, ..check("encrypted", "grpc", encrypted) },
        script("fine", "echo $OWN ${NOMAD_TASK_NAME}"),
        script("warns", "echo low >&2; exit 1"),
        script("fails", "exit 2"),
        script("hangs", "sleep 600"),
    ];
    let expected = [
        ("any", "success", "checked.test"),
        ("strict", "failure", "invalid peer certificate"),
        ("whole", "success", "success"),
        ("down", "failure", "serving status: NOT_SERVING"),
        ("encrypted", "success", "success"),
        ("fine", "success", "mine main\n"),
        ("warns", "warning", "low\n"),
        ("fails", "failure", ""),
        ("hangs", "failure", "no answer within 1s"),
    ];

    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = shell("main", "sleep 600");
    task.env.insert("OWN".into(), "mine".into());
    let mut job = (*batch("checked", vec![task])).clone();
    job.task_groups[0].services = List(vec![service(checks)]);
    let id = server.place(&Arc::new(job)).await;
    server.until(id, ClientStatus::Running).await;
    let path = format!("/v1/client/allocation/{id}/checks");
    // On a busy machine, a check's first attempt may run out of time.
    for (name, status, output) in expected {
        eventually::eventually(&format!("{name} is {status} with {output:?}"), async || {
            let (_, text) = get(&agent, "GET", &path, "").await;
            let found: BTreeMap<String, Value> = serde_json::from_str(&text).unwrap();
            let fits = found.values().any(|check| {
                check["Check"] == name
                    && check["Status"] == status
                    && check["Output"].as_str().unwrap().contains(output)
            });
            if fits { Ok(()) } else { Err(text) }
        })
        .await;
    }
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failing_script_restarts_its_task() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = shell("main", "echo x >> $NOMAD_ALLOC_DIR/data/starts; sleep 600");
    task.restart_policy.attempts = 1;
    let restart = CheckRestart { limit: 1, grace: Some(Ns(0)), ignore_warnings: false };
    let lasting = script("lasting", "test $(wc -l < ${NOMAD_ALLOC_DIR}/data/starts) = 2");
    let mut job = (*batch("restarts", vec![task])).clone();
    let check = ServiceCheck { check_restart: Some(restart), ..lasting };
    job.task_groups[0].services = List(vec![service(vec![check])]);
    let id = server.place(&Arc::new(job)).await;
    let events = eventually("the task is started again", || {
        server.task(id, "main").filter(|state| state.restarts == 1).map(|state| state.events)
    });
    let events = events.await;
    let told = events.iter().any(|event| event.kind == EventKind::RestartSignaled);
    assert!(told, "{events:?}");
    agent.shutdown().await;
}

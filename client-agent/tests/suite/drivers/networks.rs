//! Containers in networks of the engine: their names, the addresses of their services, and the loss of the holder.

use std::process::Command;
use std::sync::Arc;

use client_agent::{BridgeNetwork, Options, start};
use model::job::{Dns, Job, JobType, NetworkAsk, Service};
use model::resources::AllocatedPort;
use model::{AllocId, ClientStatus, TaskRunState};
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::{DOCKER, Remains, image, output, until_ready};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::batch;

const ADDRESS: &str = "echo address $(ip -o -4 address show eth0 | awk '{print $4}')";
const STAY: &str = "trap 'exit 0' TERM; echo ready; sleep 600 & wait";

fn service(mode: &str) -> model::wire::List<Service> {
    let (name, provider) = ("inner".to_owned(), "nomad".into());
    vec![Service { name, provider, port_label: "80".into(), address_mode: mode.into(), ..Service::default() }]
        .into()
}

/// Waits until the service has the address that the task has printed last.
async fn until_registered(home: &Home, server: &FakeServer, id: AllocId) {
    let same = || {
        let said = output(home, id, "stdout");
        let printed = said.lines().rev().find_map(|line| line.strip_prefix("address "))?.split('/').next()?;
        let service = server.inspect(|inner| inner.updates.get(&id)?.last()?.services.clone()?.pop())?;
        (service.address == printed && service.port == 80).then_some(())
    };
    eventually("the service has the container's address", same).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bridge_has_the_tasks_names_and_outlives_its_holder() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = DOCKER.task(&format!("hostname; cat /etc/resolv.conf /etc/hosts; {ADDRESS}; {STAY}"));
    task.config.extend([
        ("hostname".to_owned(), json!("box-${NOMAD_TASK_NAME}")),
        ("dns_servers".to_owned(), json!(["192.0.2.53"])),
        ("extra_hosts".to_owned(), json!(["db.test:192.0.2.7", "machine.test:host-gateway"])),
        ("mac_address".to_owned(), json!("02:42:00:00:77:77")),
    ]);
    task.restart_policy.attempts = 5;
    // `docker restart` begins with SIGTERM. If the agent sees the clean exit after that, a batch job is complete.
    let mut job = Job { kind: JobType::Service, ..(*batch("bridge", vec![task])).clone() };
    job.task_groups[0].networks = vec![NetworkAsk { mode: "bridge".into(), ..NetworkAsk::default() }];
    job.task_groups[0].services = service("alloc");
    let id = server.place(&Arc::new(job)).await;
    until_ready(&home, &server, id).await;
    let said = output(&home, id, "stdout");
    for text in ["box-t\n", "nameserver 192.0.2.53\n", "\tbox-t\n", "192.0.2.7 db.test\n", " machine.test\n"]
    {
        assert!(said.contains(text), "{text}: {said}");
    }
    let events = server.task(id, "t").unwrap().events.into_iter();
    let warnings: Vec<_> =
        events.map(|event| event.display_message.clone()).filter(|text| text.contains("no effect")).collect();
    assert!(warnings.len() == 1 && warnings[0].contains("mac_address"), "{warnings:?}");

    // First the task dies with its holder, then the holder dies alone, and then each is restarted by hand.
    let (holder, container) = (format!("nomad_init_{id}"), format!("t-{id}"));
    let commands = [
        vec!["kill", &holder, &container],
        vec!["kill", &holder],
        vec!["restart", "-t0", &holder],
        vec!["restart", "-t0", &container],
    ];
    for (restarts, command) in (1..).zip(commands) {
        // The agent may be quicker than the second signal, so the engine's answer does not count.
        let answer = Command::new("docker").args(&command).output().unwrap();
        let again = || {
            let task = server.task(id, "t").unwrap();
            let ready = output(&home, id, "stdout").matches("ready").count() as u64;
            if task.state == TaskRunState::Running && task.restarts >= restarts && ready > restarts {
                return Ok(());
            }
            let events: Vec<_> = task.events.iter().map(|event| event.display_message.clone()).collect();
            Err(format!("{answer:?}, {ready} times ready, {} restarts, {events:#?}", task.restarts))
        };
        eventually(&format!("it runs again after {command:?}"), again).await;
        until_registered(&home, &server, id).await;
    }
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_development_agent_removes_its_bridges_before_it_ends() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut job = (*batch("bridge", vec![DOCKER.task(STAY)])).clone();
    job.task_groups[0].networks = vec![NetworkAsk { mode: "bridge".into(), ..NetworkAsk::default() }];
    let id = server.place(&Arc::new(job)).await;
    until_ready(&home, &server, id).await;
    let has_holder = || {
        let listed = Command::new("docker").args(["ps", "--all", "--format={{.Names}}"]).output().unwrap();
        String::from_utf8_lossy(&listed.stdout).contains(&format!("nomad_init_{id}"))
    };
    assert!(has_holder());
    agent.shutdown().await;
    assert!(!has_holder());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_keeps_the_containers_address_across_agents() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let mut task = DOCKER.task(&format!("{ADDRESS}; {STAY}"));
    task.services = service("driver");
    let id = DOCKER.place(&server, "address", task).await;
    until_ready(&home, &server, id).await;
    until_registered(&home, &server, id).await;
    agent.kill();
    let _agent = home.process(&server);
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    let updates = server.inspect(|inner| inner.updates[&id].clone());
    let mut addresses: Vec<_> = updates
        .into_iter()
        .flat_map(|update| update.services)
        .flatten()
        .map(|service| service.address)
        .collect();
    addresses.dedup();
    assert_eq!(addresses.len(), 1, "{addresses:?}");
    Remains::of(&home, &[id]).until_idle().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_named_bridge_keeps_search_domains_usable_and_names_ports_in_both_spellings() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let name = format!("named{}", std::process::id());
    let bridge_network = BridgeNetwork { name: name.clone(), ..BridgeNetwork::default() };
    let options = Options { bridge_network, ..home.options(&server) };
    let agent = start(options, CancellationToken::new()).await.unwrap();
    let task = DOCKER.task(
        "echo ${NOMAD_HOST_IP_a-b} ${NOMAD_ALLOC_PORT_a-b} $NOMAD_ALLOC_PORT_a_b ${NOMAD_ALLOC_INTERFACE_a-b}; \
         cat /etc/resolv.conf /etc/hosts",
    );
    let mut job = (*batch("named", vec![task])).clone();
    let (searches, options) = (vec!["own.test".to_owned()].into(), vec!["rotate".to_owned()].into());
    let dns = Some(Dns { searches, options, ..Dns::default() });
    job.task_groups[0].networks = vec![NetworkAsk { mode: "bridge".into(), dns, ..NetworkAsk::default() }];
    // With port 0 the engine chooses a free one.
    let port =
        AllocatedPort { label: "a-b".into(), to: 80, host_ip: "127.0.0.1".into(), ..Default::default() };
    let id = server.place_with(&Arc::new(job), |alloc| alloc.resources.ports = vec![port].into()).await;
    server.until(id, ClientStatus::Complete).await;
    let said = output(&home, id, "stdout");
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
    assert!(Command::new("docker").args(["network", "rm", &name]).output().unwrap().status.success());
    for text in ["127.0.0.1 80 80 eth0\n", "search own.test\n", " rotate", " ndots:1", "\tip6-allhosts\n"] {
        assert!(said.contains(text), "{text}: {said}");
    }
}

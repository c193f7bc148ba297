//! DNS settings that `resolv.conf` cannot hold fail the task, with a message that names them.

use model::job::{Dns, NetworkAsk};
use model::{AllocId, ClientStatus, Task};
use serde_json::json;

use super::{DOCKER, EXEC, RAW_EXEC, Remains, image, isolates, told};
use crate::agent::Home;
use crate::fake_server::FakeServer;
use crate::jobs::batch;

fn servers(server: &str) -> Option<Dns> {
    Some(Dns { servers: vec!["192.0.2.53".to_owned(), server.to_owned()].into(), ..Dns::default() })
}

/// Runs the task in a network, and expects the status and an event with the text.
async fn ends(
    server: &FakeServer,
    task: Task,
    network: (&str, Option<Dns>),
    end: (ClientStatus, &str),
) -> AllocId {
    let name = format!("resolvers-{}", server.inspect(|inner| inner.allocs.len()));
    let mut job = (*batch(&name, vec![task])).clone();
    job.task_groups[0].networks =
        vec![NetworkAsk { mode: network.0.into(), dns: network.1, ..NetworkAsk::default() }];
    let id = server.place(&job.into()).await;
    server.until(id, end.0).await;
    assert!(!told(server, id, end.1).is_empty(), "{}: {:?}", end.1, told(server, id, ""));
    id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_isolated_task_needs_usable_resolvers() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let search = Some(Dns { searches: vec!["${meta.absent}".to_owned()].into(), ..Dns::default() });
    for (kit, dns, end) in [
        (EXEC, servers("dns.test"), (ClientStatus::Failed, r#""dns.test" is not an IP address"#)),
        (EXEC, servers("${meta.absent}"), (ClientStatus::Failed, r#""${meta.absent}" is not an IP address"#)),
        (EXEC, search, (ClientStatus::Failed, r#""${meta.absent}" has an unknown variable"#)),
        (EXEC, servers("fe80::1%eth0"), (ClientStatus::Complete, "Exit Code: 0")),
        (RAW_EXEC, servers("dns.test"), (ClientStatus::Complete, "has no effect")),
    ] {
        ends(&server, kit.task("true"), ("host", dns), end).await;
    }
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_container_needs_usable_resolvers() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let (mut own, mut ids) = (DOCKER.task("true"), Vec::new());
    own.config.insert("dns_servers".into(), json!(["dns.test"]));
    for mode in ["host", "bridge"] {
        for (task, dns) in [(DOCKER.task("true"), servers("dns.test")), (own.clone(), None)] {
            let end = (ClientStatus::Failed, r#""dns.test" is not an IP address"#);
            ids.push(ends(&server, task, (mode, dns), end).await);
        }
    }
    Remains::of(&home, &ids).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_name_adds_no_line_to_the_hosts_file() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut job = (*batch("hostname", vec![EXEC.task("true")])).clone();
    job.meta.insert("name".into(), "web\n192.0.2.9 db".into());
    let hostname = "${NOMAD_META_name}".into();
    job.task_groups[0].networks = vec![NetworkAsk { mode: "none".into(), hostname, ..NetworkAsk::default() }];
    let id = server.place(&job.into()).await;
    server.until(id, ClientStatus::Failed).await;
    assert!(!told(&server, id, "has a line break").is_empty(), "{:?}", told(&server, id, ""));
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

//! The keys with which a node guards availability, and what its agent tells systemd.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use serde_json::json;
use tests::eventually::eventually;

use crate::setups::job_file::{block, likes, service};
use crate::setups::site::Site;

#[tokio::test]
async fn a_node_is_drained_before_its_agent_ends_and_takes_work_again_with_the_next() {
    let mut site = Site::with_acls().await;
    site.add_node(&block("drain_on_shutdown", r#"deadline = "1m""#)).await;
    site.cluster.restart_with(1, "leave_on_terminate = true").await.unwrap();
    let quick = block("migrate", r#"min_healthy_time = "200ms", health_check = "task_states""#);
    site.run(&service("web").with(quick).with(likes(1))).await;
    site.until("web", "its start", |web| web.nodes() == [1]).await;
    site.add_node("").await;

    site.cluster.stop(1).await.unwrap();
    assert_eq!(
        site.list("/v1/job/web/allocations")
            .await
            .iter()
            .filter(|alloc| alloc["ClientStatus"] == "complete")
            .count(),
        1
    );
    site.until("web", "the move", |web| web.nodes() == [2]).await;
    site.cluster.spawn(1).unwrap();
    eventually("the node's return", async || {
        let nodes = site.list("/v1/nodes").await;
        nodes.iter().all(|node| node["SchedulingEligibility"] == "eligible").then_some(()).ok_or(nodes)
    })
    .await;
}

#[tokio::test]
async fn a_new_node_can_begin_ineligible_and_stays_as_its_operator_sets_it() {
    let mut site = Site::start(0).await;
    site.add_node("default_ineligible = true\n").await;
    site.run(&service("web")).await;
    assert!(site.evaluated("web").await.allocs.is_empty());
    let id = site.get("/v1/nodes").await[0]["ID"].as_str().unwrap().to_owned();
    site.put(&format!("/v1/node/{id}/eligibility"), json!({ "Eligibility": "eligible" })).await;
    site.cluster.restart_with(1, "client { meta { again = \"yes\" } }").await.unwrap();
    site.run(&service("next").with(block("constraint", r#"attribute = "${meta.again}", value = "yes""#)))
        .await;
    site.until("next", "its start", |next| next.live().len() == 1).await;
    assert!(site.get(&format!("/v1/node/{id}")).await["Attributes"]["consul.version"].is_string());
}

#[tokio::test]
async fn the_agent_tells_systemd_when_it_is_ready_reloads_and_stops() {
    let mut site = Site::start(0).await;
    let systemd = UnixDatagram::bind(site.file("notify")).unwrap();
    systemd.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
    let next = || {
        let mut message = [0; 64];
        let length = systemd.recv(&mut message).unwrap();
        String::from_utf8_lossy(&message[..length]).into_owned()
    };
    let drains = "drain_on_shutdown { deadline = \"1m\" }\n}\nleave_on_interrupt = true\nleave_on_terminate = true\nlimits {\n";
    site.cluster.add_client_with(drains, &[("NOTIFY_SOCKET", site.file("notify"))]).unwrap();
    assert_eq!(next(), "READY=1");
    let pid = nix::unistd::Pid::from_raw(i32::try_from(site.cluster.pid(1).unwrap()).unwrap());
    nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGHUP).unwrap();
    assert!(next().starts_with("RELOADING=1\nMONOTONIC_USEC="));
    assert_eq!(next(), "READY=1");
    site.cluster.stop(1).await.unwrap();
    assert_eq!(next(), "STOPPING=1");
    assert_eq!(next(), "EXTEND_TIMEOUT_USEC=60000000");
}

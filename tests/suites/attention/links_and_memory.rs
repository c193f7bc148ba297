//! Faults that leave every check passing: a dead link, and a kill for memory after which the task runs again.

use super::conditions::listed;
use crate::nodes::hosts::can;
use crate::setups::agent::eventually;
use crate::setups::job_file::{block, service, update};
use crate::setups::own_machine::{ATTENTION, Machine};
use crate::setups::site::Site;

/// A public link, and a bridge that has lost its carrier with its last container.
const LINKS: &str = "ip link add public type veth peer name cable; ip addr add 203.0.113.1/24 dev public
    ip link set public up; ip link set cable up
    ip link add docker0 up type bridge; ip addr add 172.17.0.1/16 dev docker0
    ip link add port type veth peer name container; ip link set port master docker0 up";

#[test]
fn a_dead_link_needs_attention_and_an_idle_bridge_does_not() {
    let networks = block("host_network \"public\"", r#"interface = "public""#)
        + &block("host_network \"containers\"", r#"interface = "docker0""#);
    let Some(machine) = Machine::start(LINKS, &networks) else { return };
    machine.until("ip link show docker0", "NO-CARRIER");
    machine.sh("ip link set cable down").ok();
    let shown = machine.until(ATTENTION, "link down");
    assert!(
        shown.contains("203.0.113.1") && shown.contains("carrier") && !shown.contains("docker0"),
        "{shown}"
    );
    // The fault outlasts the address, which a network manager takes from a dead link.
    machine.sh("ip link set public down; ip addr flush dev public").ok();
    machine.until("$drover operator attention -json", "public with the address 203.0.113.1 is down");
    machine.sh("ip link set public up; ip link set cable up").ok();
    eventually("the fault's end", || {
        !machine.sh("$drover node status -self -verbose").ok().contains("link_down")
    });
}

#[tokio::test]
async fn a_kill_for_memory_is_listed_until_it_is_acknowledged_and_the_next_one_again() {
    if !can("[ $(id -u) = 0 ]") {
        return;
    }
    let site = Site::start(1).await;
    let script = format!(
        "until rm {} 2>/dev/null; do sleep 0.1; done; exec dd if=/dev/zero of=/dev/null bs=200M count=1",
        site.file("spike")
    );
    let restart = block("restart", r#"attempts = 10, delay = "100ms""#);
    site.deploy(&service("proxy").with(update("")).with(restart).runs(script)).await;
    for restarts in 1..=2 {
        site.write("spike", "");
        tests::eventually::eventually("the restart", async || {
            let task = site.list("/v1/job/proxy/allocations").await[0]["TaskStates"]["t"].clone();
            task["Restarts"] == restarts && task["State"] == "running"
        })
        .await;
        let reason = listed(&site, "proxy", "out of memory").await;
        assert!(reason.contains("task t of proxy.g[0] on client1") && reason.contains("32 MB"), "{reason}");
        site.prints(&reason.split('`').nth(1).unwrap().replace("drover ", ""), 0, "out of memory").await;
        site.prints("operator attention", 0, "Nothing needs attention").await;
    }
}

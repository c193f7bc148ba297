//! One node's addresses and its test of its own network. `tests/shapes` has the cases with several machines.

use crate::nodes::hosts::can;
use crate::setups::agent::eventually;
use crate::setups::own_machine::{ATTENTION, Machine, VISIT};

const DROPPING: &str = "nft 'add table inet mine; add chain inet mine in { type filter hook input priority 0; policy drop; }
    add chain inet mine on { type filter hook forward priority 0; policy drop; }; add rule inet mine in iif lo accept
    add rule inet mine in ct state established accept'";

#[test]
fn a_firewall_that_cuts_tasks_off_is_named_with_the_command_that_mends_it() {
    if !can("which nft") {
        return;
    }
    let Some(machine) = Machine::serving(DROPPING, "") else { return };
    let shown = machine.until(ATTENTION, "network broken");
    assert!(shown.contains("nftables") && shown.contains("Save those rules"), "{shown}");
    // Lost packets stop no placement.
    machine.submit("second", "network { mode = \"bridge\" }", "");
    machine.until_event("second", "Task started");
    machine.sh(shown.split('`').nth(1).unwrap()).ok();
    eventually("the fault's end", || {
        !machine.sh("$drover node status -self -verbose").ok().contains("network_broken")
    });
    machine.until("echo links: $(ip -o link | grep -c veth)", "links: 2");
}

/// Returns the machine once the port `p` of a bridge answers at its only address, which is IPv6.
fn serves_on_ipv6(client: &str, port: &str) -> Option<Machine> {
    let machine =
        Machine::start("ip addr del 192.0.2.1/24 dev eth0; ip addr add fd00::1/64 dev eth0 nodad", client)?;
    machine.submit(
        "web",
        &format!("network {{\nmode = \"bridge\"\nport \"p\" {{\nstatic = 8080\n{port}\n}}\n}}"),
        "",
    );
    machine.until(&VISIT.replace("192.0.2.1", "[fd00::1]"), "page");
    Some(machine)
}

#[test]
fn a_bridge_has_ipv6_on_a_machine_without_ipv4_which_keeps_its_router() {
    let Some(machine) = serves_on_ipv6("", "") else { return };
    let settings = machine.sh("cd /proc/sys/net/ipv6/conf; cat eth0/accept_ra nomad/accept_ra").ok();
    assert!(settings.starts_with('2') && settings.matches('2').count() == 1, "{settings}");
}

#[test]
fn a_bridge_has_ipv6_if_only_the_public_address_is_ipv6() {
    let client = "network_interface = \"127.0.0.1\"\nhost_network \"public\" { cidr = \"fd00::1/128\" }";
    let Some(machine) = serves_on_ipv6(client, "host_network = \"public\"") else { return };
    assert!(machine.sh("ip -6 address show nomad").ok().contains("fd3c:"));
}

#[test]
fn no_bridge_is_made_on_the_subnet_of_the_machines_own_network() {
    let Some(machine) = Machine::start("ip addr add 172.26.70.5/20 dev eth1", "") else { return };
    machine.submit("web", "network { mode = \"bridge\" }", "");
    machine.until(ATTENTION, "is also that of eth1. Set client.bridge_network_subnet");
    assert!(!machine.sh("ip link").ok().contains("nomad"));
}

#[test]
fn a_device_that_forwards_nothing_is_named() {
    let Some(machine) = Machine::serving("", "") else { return };
    machine.sh("echo 0 >/proc/sys/net/ipv4/conf/eth0/forwarding").ok();
    machine.until(ATTENTION, "Run `sysctl -w net/ipv4/conf/eth0/forwarding=1`");
}

#[test]
fn an_address_is_listed_under_each_of_its_names() {
    let Some(machine) = Machine::start("", "host_network \"public\" { cidr = \"192.0.2.1/32\" }") else {
        return;
    };
    let node: serde_json::Value =
        serde_json::from_str(&machine.sh("$drover node status -self -json").ok()).unwrap();
    let addresses = node["NodeResources"]["NodeNetworks"][0]["Addresses"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(addresses.iter().map(|address| address["Alias"].clone())),
        ["default", "public"]
    );
}

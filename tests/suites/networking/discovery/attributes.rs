//! What a node learns about its Consul, and the addresses at which Consul checks an agent.

use serde_json::{Value, json};

use super::stand_in::{Site, StandIn};
use crate::setups::agent::{Agent, eventually};

/// Those of the only node.
pub(super) fn attributes(agent: &Agent) -> Value {
    let id = agent.get("/v1/nodes")[0]["ID"].clone();
    agent.get(&format!("/v1/node/{}", id.as_str().unwrap_or("none")))["Attributes"].clone()
}

#[test]
fn a_node_follows_its_consul_and_keeps_the_last_answer_through_a_restart() {
    let consul = StandIn::start();
    consul.state.lock().itself =
        json!({"Config": {"Version": "1.8.7", "Datacenter": "east", "NodeName": "a"}});
    let site = Site::start(&format!("consul {{ address = \"{}\"  auto_advertise = false }}", consul.address));
    let mut node = site.start_node("");
    eventually("the attributes", || attributes(&site.server)["consul.datacenter"] == "east");
    assert_eq!(attributes(&site.server)["unique.consul.name"], "a");

    node.kill();
    consul.state.lock().broken = Some("agent/self");
    let node = site.start_node("");
    node.wait_for_log("cannot read the node's attributes from Consul");
    assert_eq!(attributes(&site.server)["consul.version"], "1.8.7");

    consul.state.lock().itself = json!({"Config": {"Version": "1.9.0"}});
    consul.state.lock().broken = None;
    eventually("the new version", || attributes(&site.server)["consul.version"] == "1.9.0");
    assert_eq!(attributes(&site.server)["consul.datacenter"], Value::Null);
}

#[test]
fn checks_use_the_bound_addresses_unless_told_otherwise() {
    for (uses_advertise, checked) in [(false, "127.0.0.1:"), (true, "127.0.0.2:")] {
        let consul = StandIn::start();
        let _site = Site::start(&format!(
            "consul {{ address = \"{}\"  checks_use_advertise = {uses_advertise} }}
            advertise {{ http = \"127.0.0.2\"  rpc = \"127.0.0.2\" }}",
            consul.address
        ));
        eventually("the server's entries", || consul.state.lock().services.len() == 2);
        for entry in consul.state.lock().services.values() {
            assert_eq!(entry["Address"], "127.0.0.2");
            assert!(entry["Check"].to_string().contains(checked), "{entry}");
        }
    }
}

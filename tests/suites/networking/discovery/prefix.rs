//! A change of `consul.service_id_prefix` moves every entry without a gap.

use nix::sys::signal::Signal;
use regex::Regex;
use serde_json::json;

use super::stand_in::{Site, StandIn};
use super::{check, run_job};
use crate::setups::agent::{Agent, eventually};

/// Replaces a text in the agent's configuration, and has it read again.
pub(super) fn reload(agent: &Agent, old: &str, new: &str) {
    let text = std::fs::read_to_string(agent.dir.path().join("agent.hcl")).unwrap();
    agent.file("agent.hcl", &text.replace(old, new));
    agent.signal(Signal::SIGHUP);
}

#[test]
fn entries_move_to_a_new_prefix_at_a_reload_and_at_a_restart() {
    let consul = StandIn::start();
    let site = Site::start(&format!("consul {{ address = \"{}\"  auto_advertise = false }}", consul.address));
    let own = |more: &str| format!("consul {{ auto_advertise = false {more} }}");
    let mut node = site.start_node(&own("# prefix\n"));
    site.server.wait_for_node();
    let service = format!("service {{\n name = \"web\"\n port = \"p\"\n {} }}", check("type = \"tcp\""));
    run_job(&site.server, "web", &format!("network {{\n port \"p\" {{}}\n }}\n{service}"), "");
    let ids = || consul.state.lock().services.keys().cloned().collect::<Vec<_>>();
    let wait_for_only = |prefix: &str| {
        let pattern = Regex::new(&format!("^{prefix}([0-9a-f-]{{36}})-group-g-web-p$")).unwrap();
        eventually(prefix, || matches!(&ids()[..], [id] if pattern.is_match(id)));
        consul.state.lock().services.values().next().unwrap()["Checks"][0].clone()
    };
    assert!(wait_for_only("_drover-task-")["CheckID"].as_str().unwrap().starts_with("_drover-check-"));
    consul
        .state
        .lock()
        .services
        .values_mut()
        .for_each(|entry| entry["Checks"][0]["Status"] = json!("passing"));

    // The old entry stays for as long as Consul takes no new one.
    consul.state.lock().broken = Some("service/register");
    reload(&node, "# prefix", "service_id_prefix = \"_nomad-task-\"");
    eventually("a registration that fails", || consul.state.lock().failures > 0);
    consul.state.lock().broken = None;
    reload(&node, "", "");
    assert_eq!(wait_for_only("_nomad-task-")["Status"], "passing");

    reload(&node, "_nomad-task-", "a/b");
    node.wait_for_log("consul.service_id_prefix: expected 1 to 64 letters");
    node.kill();
    let _node = site.start_node(&own("service_id_prefix = \"third.\""));
    assert_eq!(wait_for_only("third.")["Status"], "passing");
    assert_eq!(consul.state.lock().fewest, Some(1));
}
